import { randomUUID } from "node:crypto";
import {
  type Attachment,
  awaitsNode,
  type Claim,
  type CsiSource,
  type Metadata,
  storageGroup,
  type Strings,
} from "@revoada/csi/internal/testing";
import type { Face, Revision } from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { parseQuantity, sleep, unlessAborted } from "@revoada/utils";
import { type LoopDriver, loopDriverName } from "./loop-driver.ts";

const passMs = 200;
/** A node that is cut off does not answer. */
const answerMs = 1_500;
const finalizer = "external-attacher/loop-revoada-dev";

/** The CSIDriver of a `LoopDriver`, and the StorageClass `loop`. Other classes can set the parameter `fsType`. */
export const loopDriverObjects: readonly object[] = [
  {
    apiVersion: "storage.k8s.io/v1",
    kind: "CSIDriver",
    metadata: { name: loopDriverName, annotations: { "revoada.dev/fencing": "detach" } },
    spec: { attachRequired: true },
  },
  {
    apiVersion: "storage.k8s.io/v1",
    kind: "StorageClass",
    metadata: { name: "loop" },
    provisioner: loopDriverName,
    volumeBindingMode: "Immediate",
    allowVolumeExpansion: true,
  },
];

/** A connection to one node, as `connectNode` returns it. */
export interface SidecarConnection extends AsyncDisposable {
  readonly face: Pick<Face, "apply" | "list" | "delete">;
}

interface Found<Content> {
  readonly value: Content;
  /** Both fail if the object has changed since it was listed. */
  update(change: object): Promise<unknown>;
  delete(): Promise<unknown>;
}

type FullClaim = Claim & {
  readonly spec: {
    readonly accessModes: readonly string[];
    readonly storageClassName?: string;
    readonly volumeMode?: string;
    readonly volumeName?: string;
    readonly resources: { readonly requests: { readonly storage: string } };
  };
};
type Volume = {
  readonly metadata: Metadata;
  readonly spec: {
    readonly csi?: CsiSource;
    readonly capacity: Strings;
    readonly persistentVolumeReclaimPolicy: string;
  };
  readonly status?: { readonly phase?: string };
};
type StorageClass = {
  readonly metadata: Metadata;
  readonly parameters?: Strings;
  readonly mountOptions?: readonly string[];
  readonly reclaimPolicy?: string;
  readonly volumeBindingMode?: string;
};
type Api = SidecarConnection["face"];

const soon = <Result>(answer: Promise<Result>): Promise<Result> => unlessAborted(answer, AbortSignal.timeout(answerMs));
const bodyOf = (value: object) => ({ format: "json", body: Buffer.from(JSON.stringify(value)) }) as const;
const bytesOf = (size: string | undefined): number => parseQuantity(size) ?? 0;

async function list<Content extends object>(api: Api, group: string, kind: string): Promise<readonly Found<Content>[]> {
  const { items } = await soon(api.list({ group, kind }, { format: "json", consistency: "linearizable" }));
  return items.map(({ ref, body, revision: ifRevision }) => {
    const value = JSON.parse(Buffer.from(body).toString()) as Content;
    return {
      value,
      update: (change) => soon(api.apply({ ...bodyOf({ ...value, ...change }), ifRevision })),
      delete: () => soon(api.delete(ref, { ifRevision })),
    };
  });
}

async function attach(driver: LoopDriver, attachment: Found<Attachment>): Promise<void> {
  const { metadata, spec, status } = attachment.value;
  const id = spec.source.persistentVolumeName;
  if (metadata.deletionTimestamp !== undefined) {
    await driver.detach(id, spec.nodeName);
    await attachment.delete();
  } else if (metadata.finalizers?.includes(finalizer) !== true)
    await attachment.update({ metadata: { ...metadata, finalizers: [...(metadata.finalizers ?? []), finalizer] } });
  else if (status?.attached !== true)
    await attachment.update({ status: { attached: true, attachmentMetadata: await driver.attach(id, spec.nodeName) } });
}

async function provision(driver: LoopDriver, api: Api, { metadata, spec }: FullClaim): Promise<void> {
  const { name, namespace, uid, annotations = {} } = metadata;
  if (spec.volumeName || annotations["volume.kubernetes.io/storage-provisioner"] !== loopDriverName) return;
  const { accessModes, storageClassName, volumeMode = "Filesystem", resources } = spec;
  const classes = await list<StorageClass>(api, storageGroup, "StorageClass");
  const chosen = classes.find(({ value }) => value.metadata.name === storageClassName)?.value;
  if (chosen?.volumeBindingMode === "WaitForFirstConsumer" && !annotations["volume.kubernetes.io/selected-node"])
    return;
  const fsType = volumeMode === "Block" ? undefined : (chosen?.parameters?.["fsType"] ?? "ext4");
  const id = `pvc-${uid}`;
  await driver.create(id, bytesOf(resources.requests.storage), fsType);
  const volume = {
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name: id, uid: randomUUID(), annotations: { "pv.kubernetes.io/provisioned-by": loopDriverName } },
    spec: {
      ...{
        accessModes,
        storageClassName,
        volumeMode,
        capacity: resources.requests,
        mountOptions: chosen?.mountOptions,
      },
      claimRef: { apiVersion: "v1", kind: "PersistentVolumeClaim", name, namespace, uid },
      csi: { driver: loopDriverName, volumeHandle: id, fsType },
      persistentVolumeReclaimPolicy: chosen?.reclaimPolicy ?? "Delete",
    },
  };
  await soon(api.apply({ ...bodyOf(volume), ifRevision: 0 as Revision }));
}

async function resize(driver: LoopDriver, claim: Found<FullClaim>, volume: Found<Volume>): Promise<void> {
  const { spec, status } = claim.value;
  const { storage } = spec.resources.requests;
  if (awaitsNode(claim.value) || bytesOf(storage) <= bytesOf(status?.capacity?.["storage"] ?? storage)) return;
  await driver.grow(volume.value.metadata.name, bytesOf(storage));
  await volume.update({ spec: { ...volume.value.spec, capacity: { storage } } });
  const conditions = [{ type: "FileSystemResizePending", status: "True" }];
  await claim.update({
    status: { ...status, conditions, allocatedResourceStatuses: { storage: "NodeResizePending" } },
  });
}

async function pass(driver: LoopDriver, api: Api): Promise<void> {
  const volumes = (await list<Volume>(api, "", "PersistentVolume")).filter(
    ({ value }) => value.spec.csi?.driver === loopDriverName,
  );
  const attachments = await list<Attachment>(api, storageGroup, "VolumeAttachment");
  await Promise.allSettled(
    attachments.filter(({ value }) => value.spec.attacher === loopDriverName).map((one) => attach(driver, one)),
  );
  for (const claim of await list<FullClaim>(api, "", "PersistentVolumeClaim")) {
    const volume = volumes.find(({ value }) => value.metadata.name === `pvc-${claim.value.metadata.uid}`);
    await (volume === undefined ? provision(driver, api, claim.value) : resize(driver, claim, volume));
  }
  for (const volume of volumes) {
    const { metadata, spec, status } = volume.value;
    const isAttached = attachments.some(({ value }) => value.spec.source.persistentVolumeName === metadata.name);
    if (status?.phase !== "Released" || spec.persistentVolumeReclaimPolicy !== "Delete" || isAttached) continue;
    await driver.delete(metadata.name);
    await volume.delete();
  }
}

/** Does the work of the provisioner, attacher and resizer sidecars, through the next of `nodes` after each failure. */
export function runSidecars(
  driver: LoopDriver,
  nodes: readonly (() => Promise<SidecarConnection>)[],
): AsyncDisposable & { readonly lastError: () => unknown } {
  const stop = new AbortController();
  const context = { clock: systemClock(), signal: stop.signal };
  let lastError: unknown;
  const work = async (connect: () => Promise<SidecarConnection>): Promise<void> => {
    await using connection = await connect();
    for (; !stop.signal.aborted; await sleep(passMs, context)) await pass(driver, connection.face);
  };
  const running = (async () => {
    for (; !stop.signal.aborted; await sleep(passMs, context))
      for (const connect of nodes) await work(connect).catch((error: unknown) => (lastError = error));
  })();
  return {
    lastError: () => lastError,
    async [Symbol.asyncDispose]() {
      stop.abort();
      await running;
    },
  };
}
