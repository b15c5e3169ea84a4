// `troupe schema`: prints the JSON Schema of scenario files.

import { EXIT } from "../../exit_codes.ts";
import { jsonLine } from "../../text/json.ts";
import type { CliCommand } from "../command.ts";

export const schema: CliCommand = {
  examples: [
    [
      "troupe schema > scenario.schema.json",
      "save the schema for YAML completion and validation in an editor",
    ],
    [
      "troupe schema --json",
      "print the schema on one line, wrapped in a JSON object under the key schema",
    ],
  ],
  configure() {},
  async run(_options, { io, json }) {
    const { jsonSchema } = await import("../../../lab/scenario/file_schema.ts");
    const schema = jsonSchema();
    io.stdout.write(json ? jsonLine({ schema }) : `${JSON.stringify(schema, null, 2)}\n`);
    return EXIT.ok;
  },
};
