import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Message, Row } from "../src/protocol.ts";
import { follow, RefusedError } from "./client.ts";

/** A value of the browser, read again after each of these events. */
export function useBrowserValue<Value>(read: () => Value, ...events: readonly string[]): Value {
  const [value, setValue] = useState(read);
  useLayoutEffect(() => {
    const stop = new AbortController();
    for (const event of events) addEventListener(event, () => setValue(read()), { signal: stop.signal });
    return () => stop.abort();
  }, []);
  return value;
}

/** The text of a filter. It is kept in the history, so that Back returns to the same list. */
export function useQuery(): readonly [string, (query: string) => void] {
  const [query, setQuery] = useState(typeof history.state === "string" ? history.state : "");
  const change = (text: string): void => {
    setQuery(text);
    history.replaceState(text, "");
  };
  return [query, change];
}

/** Runs `attempt` until it returns true, and anew when `key` changes. A hidden tab rests, since browsers allow a host only six connections. */
export function useAttempts(key: string, attempt: (signal: AbortSignal) => Promise<boolean>, retryMs = 1500): void {
  const isHidden = useBrowserValue(() => document.hidden, "visibilitychange");
  useEffect(() => {
    const stop = new AbortController();
    const run = async (): Promise<void> => {
      if (!isHidden && !stop.signal.aborted && !(await attempt(stop.signal))) setTimeout(() => void run(), retryMs);
    };
    void run();
    return () => stop.abort();
  }, [key, isHidden]);
}

/** Why a stream is not live. Without a `refusal`, the node did not answer. */
export interface Outage {
  readonly sinceMs: number;
  readonly refusal: string | undefined;
}

type Rows = Readonly<Record<string, readonly Row[]>>;

function changed(tables: Rows, changes: NonNullable<Message["tables"]>): Rows {
  const next = { ...tables };
  for (const [name, { put, gone }] of Object.entries(changes)) {
    const rows = new Map([...(tables[name] ?? []), ...put].map((row) => [row.id, row]));
    for (const id of gone) rows.delete(id);
    next[name] = [...rows.values()];
  }
  return next;
}

/** Follows the tables of a stream. During an outage they stay as they were. */
export function useTables<Tables>(path: string): { readonly tables?: Tables; readonly outage?: Outage } {
  const [state, setState] = useState<{ tables?: Tables; outage?: Outage }>({});
  const heardMs = useRef(0);
  useAttempts(path, async (signal) => {
    let tables: Rows = {};
    const error = await follow(path, signal, (message) => {
      heardMs.current = Date.now();
      if (message.tables === undefined) return;
      tables = changed(tables, message.tables);
      setState({ tables: tables as Tables });
    }).catch((cause: unknown) => cause);
    const refusal = error instanceof RefusedError ? error.message : undefined;
    if (!signal.aborted) setState((last) => ({ ...last, outage: { sinceMs: heardMs.current, refusal } }));
    return false;
  });
  return state;
}
