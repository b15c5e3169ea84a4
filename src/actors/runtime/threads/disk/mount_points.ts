// Lists mount points on Linux, where a bind mount can have the same device as its parent.

import fs from "node:fs";

/** The position of the mount point among the fields of a line in `mountinfo`. */
const PATH_FIELD = 4;

/** Returns the mount points below the real path `folder`. */
export function mountPointsSync(folder: string): ReadonlySet<string> {
  const prefix = folder.endsWith("/") ? folder : `${folder}/`;
  const lines = fs.readFileSync("/proc/self/mountinfo", "utf8").split("\n");
  const paths = lines.map((line) => unescapeOctal(line.split(" ")[PATH_FIELD] ?? ""));
  return new Set(paths.filter((path) => path.startsWith(prefix)));
}

function unescapeOctal(text: string): string {
  return text.replace(
    /\\([0-7]{3})/g,
    (_, digits: string) => String.fromCharCode(parseInt(digits, 8)),
  );
}
