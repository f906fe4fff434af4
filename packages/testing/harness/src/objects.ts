/** Objects as values, through the face of a daemon. */
import type { Face, ResourceSelector } from "@revoada/fabric";

/** Stores the objects one after another. */
export async function applyObjects(face: Pick<Face, "apply">, ...objects: readonly object[]): Promise<void> {
  for (const object of objects) await face.apply({ format: "json", body: Buffer.from(JSON.stringify(object)) });
}

/** The objects of a kind. Nothing checks that they are a `Type`. */
export async function listObjects<Type>(face: Pick<Face, "list">, selector: ResourceSelector): Promise<Type[]> {
  const { items } = await face.list(selector, { format: "json" });
  return items.map(({ body }) => JSON.parse(Buffer.from(body).toString()) as Type);
}
