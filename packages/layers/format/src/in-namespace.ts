import type { PlainValue, ResourceDocument } from "@revoada/fabric";

/** Sets the namespace in both the reference and the metadata. */
export function inNamespace(document: ResourceDocument, namespace: string): ResourceDocument {
  const { ref, value } = document;
  const fields = value as Readonly<Record<string, PlainValue>>;
  const metadata = { ...(fields["metadata"] as Readonly<Record<string, PlainValue>>), namespace };
  return { ref: { ...ref, namespace }, value: { ...fields, metadata } };
}
