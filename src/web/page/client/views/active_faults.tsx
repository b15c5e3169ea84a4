// The list of the faults that are in effect, each with a button that ends it.

import { useComputed } from "@preact/signals";
import type { JSX } from "preact";
import { printable } from "../../../../actors/util/text.ts";
import { listPeers } from "../../../../p2p/cluster/voters/voter_outlook.ts";
import { type ActiveFault, listActiveFaults } from "../../history/active_faults.ts";
import type { PageState } from "../state/page_state.ts";

export function ActiveFaults({ stage }: { readonly stage: PageState }): JSX.Element {
  const { player, source } = stage;
  // As text, the list causes a render only if it changes, rather than on every frame.
  const listed = useComputed(() => {
    const history = player.loaded.value?.history;
    return JSON.stringify(history ? listActiveFaults(history, player.t.value) : []);
  });
  return (
    <ul class="active-faults" aria-label="Active faults">
      {(JSON.parse(listed.value) as ActiveFault[]).map((fault) => {
        const name = printable([listPeers(fault.targets), fault.label].join(" ").trim());
        return (
          <li key={`${fault.ids} ${name}`}>
            {name}
            {!source.can.onlyReplay && (
              <button
                type="button"
                data-fault
                aria-label={`End: ${name}`}
                disabled={stage.isPast || source.can.refusal("restart") !== undefined}
                onClick={() => stage.endFaults([fault])}
              >
                End
              </button>
            )}
          </li>
        );
      })}
    </ul>
  );
}
