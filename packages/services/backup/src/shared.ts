const pending = new Map<string, Promise<unknown>>();

/** Joins a read of the same name that has not ended. On a hung mount, each repetition would take another of the threads that the log needs. */
export function shared<T>(name: string, read: () => Promise<T>): Promise<T> {
  const result = pending.get(name) ?? read().finally(() => pending.delete(name));
  pending.set(name, result);
  return result as Promise<T>;
}
