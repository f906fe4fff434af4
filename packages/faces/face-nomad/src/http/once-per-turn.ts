import { setImmediate } from "node:timers/promises";

/** Lets the callers of one turn of the event loop share a read. None joins one that has begun, since it could miss a write that the caller knows of. */
export function oncePerTurn(read: () => Promise<void>): () => Promise<void> {
  let next: Promise<void> | undefined;
  const readAfterTurn = async (): Promise<void> => {
    await setImmediate();
    next = undefined;
    await read();
  };
  return () => (next ??= readAfterTurn());
}
