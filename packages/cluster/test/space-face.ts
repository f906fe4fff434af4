import type { FacePlugin, KeySpace, ServedFaceContext } from "@revoada/fabric";

/** A face without endpoints that hands its context to the test. */
export function spaceFace(): { plugin: FacePlugin; context: Promise<ServedFaceContext & { space: KeySpace }> } {
  const { promise: context, resolve } = Promise.withResolvers<ServedFaceContext & { space: KeySpace }>();
  const start = async (given: ServedFaceContext) => {
    resolve({ ...given, space: given.space! });
    return { endpoints: [], [Symbol.asyncDispose]: async () => {} };
  };
  return { context, plugin: { name: "locks", serve: async () => ({ manifest: { name: "locks", api: "1" }, start }) } };
}

export const everything: { key: Uint8Array; end: Uint8Array } = { key: Uint8Array.of(), end: Uint8Array.of() };

export function put(space: KeySpace, key: string, value: Uint8Array, lease?: bigint): ReturnType<KeySpace["txn"]> {
  return space.txn({ compare: [], then: [{ type: "put", key: Buffer.from(key), value, lease }], else: [] });
}

/** The key that is deleted first from a revision on. */
export async function nextDeletion(space: KeySpace, fromRevision: number): Promise<string | undefined> {
  for await (const batch of space.watch({ ...everything, fromRevision, signal: new AbortController().signal }))
    if (batch.type === "events" && batch.events[0]?.type === "delete")
      return Buffer.from(batch.events[0].key).toString();
  return undefined;
}
