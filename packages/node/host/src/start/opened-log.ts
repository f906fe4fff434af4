import type { LogStore, RecoveredLog } from "@revoada/fabric";

/** A log opened before consensus starts, with its recovered state. */
export interface OpenedLog {
  readonly store: LogStore;
  readonly recovered: RecoveredLog;
}

/** Wraps an open log so that opening it again returns the recovered state without a second replay. */
export function openedLogStore({ store, recovered }: OpenedLog): LogStore {
  return new Proxy(store, {
    get(_store, name) {
      const member: unknown = name === "open" ? async () => recovered : Reflect.get(store, name);
      return typeof member === "function" ? member.bind(store) : member;
    },
  });
}
