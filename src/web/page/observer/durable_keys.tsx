// The problems of durable keys, the stored keys that match the search, and one key's stored data.

import type { JSX } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import { keyOf, prefixOf } from "../../../actors/key_protocol/routing.ts";
import {
  formatValue,
  listKeyProblems,
  listStoredFacts,
} from "../../../actors/observer/durable_keys.ts";
import { truncate } from "../../../actors/observer/plain_data.ts";
import type { KeysReply, Snapshot } from "../../../actors/observer/protocol.ts";
import { printable } from "../../../actors/util/text.ts";
import type { ObserverStore } from "./store.ts";

interface Props {
  readonly store: ObserverStore;
  readonly snapshot: Snapshot;
}

/** Returns the names of the `keyed()` children that have a storage. */
export function listDurable({ actors }: Snapshot): string[] {
  return [...new Set(actors.flatMap(({ durable }) => durable?.keyed ?? []))];
}

/** Lists what is wrong with the durable keys, if anything. */
export function KeyProblems({ store, snapshot }: Props): JSX.Element | null {
  const problems = listKeyProblems(snapshot);
  return problems.length === 0
    ? null
    : (
      <section class="card incidents key-problems" aria-label="Durable keys">
        <h2>Durable keys</h2>
        <ul translate={false}>
          {problems.map(({ keyed, text, examples }, index) => (
            <li key={index}>
              <b>{printable(keyed)}</b>: {text}
              {examples.map(({ key, text }, index) => (
                <p class="detail" key={index}>
                  <KeyButton store={store} name={`${keyed}/${key}`} /> {text}
                </p>
              ))}
            </li>
          ))}
        </ul>
      </section>
    );
}

function KeyButton({ store, name }: Pick<Props, "store"> & { readonly name: string }): JSX.Element {
  const label = printable(name);
  const select = (): void => {
    store.selected.value = { key: JSON.stringify(name), label, member: name };
  };
  return <button type="button" class="key" onClick={select}>{label}</button>;
}

/** Lists the first stored keys that start with the search, whether their actors run or not. */
export function StoredMatches({ store, snapshot }: Props): JSX.Element | null {
  const search = store.view.value.search.trim();
  return search === "" || !store.program.storedKeys ? null : (
    <>
      {listDurable(snapshot).map((child) => {
        const prefix = prefixOf(search) === child ? keyOf(search) : search;
        return <Matches key={`${child}/${prefix}`} store={store} child={child} prefix={prefix} />;
      })}
    </>
  );
}

function Matches(
  { store, child, prefix }: Pick<Props, "store"> & Readonly<Record<"child" | "prefix", string>>,
): JSX.Element | null {
  const { keys = [], error } = useKeys({ child, prefix });
  return keys.length === 0 && error === undefined
    ? null
    : (
      <p class="empty matches" translate={false}>
        Stored keys: {error && printable(error)}
        {keys.map((key) => <KeyButton key={key} store={store} name={`${child}/${key}`} />)}
      </p>
    );
}

/** Shows the data of the key `name`. It does not poll, because counting entries can be slow. */
export function StoredData(
  { name, time }: { readonly name: string; readonly time: number },
): JSX.Element {
  const [reads, setReads] = useState(0);
  const { stored, error } = useKeys({ child: prefixOf(name)!, key: keyOf(name) }, reads);
  // The durations must not grow while the data stays the same.
  const readAt = useMemo(() => time, [stored]);
  return (
    <div class="stored" translate={false}>
      <p class="event">
        <b>Stored data</b>
        <button type="button" class="key" onClick={() => setReads(reads + 1)}>Refresh</button>
      </p>
      {stored
        ? (
          <>
            <pre tabIndex={0}>{truncate(formatValue(stored.value))}</pre>
            <dl tabIndex={0}>
              {listStoredFacts(stored, readAt).map(([term, text]) => (
                <div key={term}>
                  <dt>{term}</dt>
                  <dd>{text}</dd>
                </div>
              ))}
            </dl>
          </>
        )
        : <p class="detail">{printable(error ?? (stored === null ? "None." : "Loading…"))}</p>}
    </div>
  );
}

/** Fetches stored keys, and again whenever `version` changes. */
function useKeys(query: Record<string, string>, version = 0): KeysReply & { error?: string } {
  const [reply, setReply] = useState({});
  const url = `keys?${new URLSearchParams(query)}`;
  useEffect(() => {
    const request = new AbortController();
    fetch(url, { signal: request.signal }).then((response) => response.json()).then(
      setReply,
      ({ message }) => request.signal.aborted || setReply({ error: message }),
    );
    return () => request.abort();
  }, [url, version]);
  return reply;
}
