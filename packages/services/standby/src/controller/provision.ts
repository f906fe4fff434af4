/** Creates the volumes of new claims, as an external provisioner does. */
import { isFabricError } from "@revoada/fabric";
import { type ClaimName, isTrusted, type Stored } from "@revoada/pod-host/internal/volumes";
import { uuidOf } from "@revoada/workload/internal/controller";
import {
  asStandbyVolume,
  localVolume,
  localVolumeName,
  type Node,
  type PersistentVolumeClaim,
  selectedNodeAnnotation,
  standbyProvisioner,
  type StorageClass,
  storageClassRef,
  timestamp,
  valueOf,
} from "@revoada/workload/internal/objects";
import { volumeId } from "../core/parsers.ts";
import { newRecord } from "../core/record.ts";
import { recordRef, recordValue } from "../records.ts";
import { parametersFor, refuse, requireSupport, settingsFrom, sizeOf } from "../requests.ts";
import { commit, type ControllerContext } from "./context.ts";
import { isEligible, volumesServedBy } from "./members.ts";

const retryMs = 15_000;

export function awaitsVolume({ metadata, spec }: PersistentVolumeClaim): boolean {
  const isOurs = metadata.annotations?.["volume.kubernetes.io/storage-provisioner"] === standbyProvisioner;
  return isOurs && !spec?.volumeName && metadata.uid !== undefined && metadata.deletionTimestamp === undefined;
}

/** For a class that does not wait for a pod. If the pod cannot run there, the volume follows it. */
function emptiestNodes(context: ControllerContext, storageClass: StorageClass): readonly string[] {
  const { cache, newPrimaries, clock } = context;
  for (const [id, { atMs }] of newPrimaries)
    if (cache.idOfVolume(id) !== undefined || clock.monotonicMs() - atMs >= retryMs) newPrimaries.delete(id);
  const loadOf = (name: string): number =>
    volumesServedBy(cache, name).length + [...newPrimaries.values()].filter(({ node }) => node === name).length;
  const eligible = context.nodes
    .list()
    .filter(
      ({ name, isAlive }) => isAlive && isEligible(cache.get<Node>({ kind: "Node", name })?.object, storageClass),
    );
  const trusted = eligible.filter(({ id }) => isTrusted(context, id));
  return (trusted.length > 0 ? trusted : eligible)
    .map(({ name }) => name)
    .toSorted((one, other) => loadOf(one) - loadOf(other));
}

/** Makes the scheduler try another node for the claim, and tell its pods when none is left. */
async function unselectNode(context: ControllerContext, claim: Stored<PersistentVolumeClaim>): Promise<void> {
  const { metadata } = claim.object;
  const { [selectedNodeAnnotation]: selected, ...annotations } = metadata.annotations ?? {};
  const next = valueOf({ ...claim.object, metadata: { ...metadata, annotations } });
  if (selected !== undefined) await commit(context, [{ ...claim, next }]);
}

/** Rejects with the last refusal. */
async function choosePrimary(
  context: ControllerContext,
  claim: PersistentVolumeClaim,
  storageClass: StorageClass,
  parameters: Readonly<Record<string, string>>,
): Promise<string> {
  const selected = claim.metadata.annotations?.[selectedNodeAnnotation];
  const wanted = { id: localVolumeName(claim), sizeBytes: sizeOf(parameters, claim) };
  await requireSupport(context, context.peers, wanted.id, parameters);
  let refusal = "no node runs pods";
  for (const node of selected === undefined ? emptiestNodes(context, storageClass) : [selected]) {
    if (selected === undefined) context.newPrimaries.set(wanted.id, { node, atMs: context.clock.monotonicMs() });
    const report = (await context.peers.reports([node], wanted)).get(node);
    if (report !== undefined && report.refusal === undefined) return node;
    refusal = `node ${node}: ${report?.refusal ?? "it does not answer"}`;
  }
  return refuse(refusal);
}

async function create(
  context: ControllerContext,
  name: ClaimName,
  claim: Stored<PersistentVolumeClaim>,
  storageClass: StorageClass,
): Promise<void> {
  const { cache, clock, random } = context;
  const id = volumeId(localVolumeName(claim.object), "metadata.uid");
  const parameters = parametersFor(claim.object, storageClass);
  if (claim.object.spec?.selector) refuse("a claim with a selector gets no new volume");
  const primary = await choosePrimary(context, claim.object, storageClass, parameters).catch(async (error: unknown) => {
    if (isFabricError(error, "VOLUME_REFUSED")) await unselectNode(context, claim);
    throw error;
  });
  const plain = localVolume(claim.object, storageClass, { node: primary, path: "" });
  const metadata = { name: id, uid: uuidOf(random.bytes(16)), creationTimestamp: timestamp(clock.wallMs()) };
  const volume = asStandbyVolume({ ...plain, metadata }, { id, primary, parameters });
  const sizeBytes = sizeOf(parameters, claim.object);
  const record = newRecord({ id, claim: name, sizeBytes, settings: settingsFrom(parameters), primary, origin: {} });
  // A restore keeps the record, and may bring the claim back unbound.
  const revision = cache.informer.revisionOf(recordRef(id));
  await commit(context, [
    claim,
    { ref: { kind: "PersistentVolume", name: id }, revision: 0, next: valueOf(volume) },
    { ref: recordRef(id), revision, next: revision === 0 ? recordValue(record) : undefined },
  ]);
}

/** Resolves with the time after which to look again. */
export async function provision(context: ControllerContext, name: ClaimName): Promise<number | undefined> {
  const { cache, event } = context;
  const claim = cache.claim(name);
  if (claim === undefined || !awaitsVolume(claim.object)) return undefined;
  const storageClass = cache.get<StorageClass>(storageClassRef(claim.object))?.object;
  if (storageClass?.provisioner !== standbyProvisioner) return retryMs;
  const hasNode = claim.object.metadata.annotations?.[selectedNodeAnnotation] !== undefined;
  if (!hasNode && storageClass.volumeBindingMode === "WaitForFirstConsumer") return retryMs;
  if (cache.idOfVolume(localVolumeName(claim.object)) !== undefined) return retryMs;
  try {
    await create(context, name, claim, storageClass);
  } catch (error) {
    if (!isFabricError(error, "VOLUME_REFUSED", "FABRIC_INVALID_VALUE")) throw error;
    event({ about: claim.object, type: "Warning", reason: "ProvisioningFailed", message: error.message });
  }
  return retryMs;
}
