/** What a mount needs from the cluster. */
import type { VolumeRequest } from "@revoada/fabric";
import { type CsiContext, timestamp } from "./context.ts";
import { CsiError } from "./core/errors.ts";
import {
  type Attachment,
  contentOf,
  type DriverSpec,
  type SecretRef,
  storageRef,
  type Strings,
} from "./core/objects.ts";
import { sha256 } from "./kubelet-directory.ts";

/** A driver without a CSIDriver object has the defaults. */
export async function readDriverSpec({ objects, signal }: CsiContext, driver: string): Promise<DriverSpec> {
  return contentOf<{ spec?: DriverSpec }>(await objects.get(storageRef("CSIDriver", driver), { signal }))?.spec ?? {};
}

/** Undefined unless the volume is attached to this node, and is to stay so. */
export async function readAttachment(
  { objects, nodeName, signal }: CsiContext,
  driver: string,
  handle: string,
): Promise<Attachment | undefined> {
  const ref = storageRef("VolumeAttachment", `csi-${sha256(handle + driver + nodeName)}`);
  const found = contentOf<Attachment>(await objects.get(ref, { consistency: "linearizable", signal }));
  return found?.status?.attached === true && !found.metadata.deletionTimestamp ? found : undefined;
}

export async function readSecret({ objects, signal }: CsiContext, ref: SecretRef | undefined): Promise<Strings> {
  if (!ref) return {};
  const { namespace = "default", name = "" } = ref;
  const secret = contentOf<{ data?: Strings; stringData?: Strings }>(
    await objects.get({ kind: "Secret", namespace, name }, { signal }),
  );
  if (secret === undefined) throw new CsiError("CSI_NOT_FOUND", `secret "${namespace}/${name}" not found`);
  const texts = Object.entries(secret.data ?? {}).map(
    ([key, text]) => [key, Buffer.from(text, "base64").toString()] as const,
  );
  return { ...Object.fromEntries(texts), ...secret.stringData };
}

/** The entry with the tokens that the driver's `tokenRequests` ask for. */
export async function issueTokens({ issueToken }: VolumeRequest, { tokenRequests }: DriverSpec): Promise<Strings> {
  if (!tokenRequests?.length) return {};
  if (issueToken === undefined)
    throw new CsiError("CSI_INVALID", "the driver has tokenRequests, and this node issues no tokens");
  const tokens = tokenRequests.map(async ({ audience = "", expirationSeconds }) => {
    const token = await issueToken({ ...(audience && { audience }), ...(expirationSeconds && { expirationSeconds }) });
    const { exp } = JSON.parse(Buffer.from(token.split(".")[1] ?? "", "base64url").toString()) as { exp: number };
    return [audience, { token, expirationTimestamp: timestamp(exp * 1000) }] as const;
  });
  return { "csi.storage.k8s.io/serviceAccount.tokens": JSON.stringify(Object.fromEntries(await Promise.all(tokens))) };
}
