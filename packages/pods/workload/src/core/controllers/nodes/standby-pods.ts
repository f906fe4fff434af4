/** What a pod's standby volumes mean for it when its node is silent. */
import {
  failoverRuleOf,
  isStandbyClosed,
  primaryOf,
  standbyIdOf,
  volumeWaitAnnotation,
} from "../../../contract/standby-volume.ts";
import { failoversOf } from "../../../contract/volume-failovers.ts";
import type { Pod } from "../../../types/pod.ts";
import type { ClusterView } from "../../engine/cluster-view.ts";
import { groupOfPod } from "../../scheduler/singleton-group.ts";
import { type ExternalUse, externalUsesOf } from "../../storage/external-uses.ts";

/** The standby volumes that would pass to a pod's replacement. */
function standbyUsesOf(view: ClusterView, pod: Pod): readonly ExternalUse[] {
  return externalUsesOf(view, pod).filter((use) => !use.isEphemeral && standbyIdOf(use.volume) !== undefined);
}

/** Tells whether a pod's replacement could never start without consent to a loss. */
export function needsConsentToMove(view: ClusterView, pod: Pod): boolean {
  return standbyUsesOf(view, pod).some(
    ({ volume }) => primaryOf(volume) === pod.spec.nodeName && failoverRuleOf(volume) === "manual",
  );
}

/** Tells whether a pod makes no write that counts. It cannot run on a closed volume, and runs on one that has left its node only by consent. */
export function isWithoutVolume(view: ClusterView, pod: Pod): boolean {
  return standbyUsesOf(view, pod).some(
    ({ volume }) => isStandbyClosed(volume) || primaryOf(volume) !== pod.spec.nodeName,
  );
}

/** A volume that does not leave a silent node by itself. `wait` gives the loss and the way out, once the node's session has ended. */
export interface KeptVolume {
  readonly claim: string;
  readonly wait: string | undefined;
}

function keptAmong(uses: readonly ExternalUse[], node: string | undefined): KeptVolume | undefined {
  const use = uses.find(({ volume }) => primaryOf(volume) === node && failoverRuleOf(volume) !== undefined);
  return use && { claim: use.claim.metadata.name, wait: use.volume.metadata.annotations?.[volumeWaitAnnotation] };
}

/** Returns the volume for which a pod stays on its node, since its replacement would only wait. */
export function keptVolumeOf(view: ClusterView, pod: Pod): KeptVolume | undefined {
  return isWithoutVolume(view, pod) ? undefined : keptAmong(standbyUsesOf(view, pod), pod.spec.nodeName);
}

/** The volumes of the pod that has a claim. One that was deleted by force is taken to have those of its successors. */
function usesOfClaim(view: ClusterView, uid: string): readonly ExternalUse[] {
  const pod = view.index.withUid(uid)?.object as Pod | undefined;
  if (pod !== undefined) return standbyUsesOf(view, pod);
  const claim = view.claims.get(uid)?.value;
  if (claim === undefined) return [];
  return Array.from(view.index.ofKind<Pod>("Pod", undefined, claim.namespace), ({ object }) => object)
    .filter((other) => groupOfPod(view, other) === claim.group)
    .flatMap((other) => standbyUsesOf(view, other));
}

/** Tells whether the pod with this claim may be replaced although it may still run. */
export function isGivenUp(view: ClusterView, node: string, uid: string): boolean {
  const pod = view.index.withUid(uid)?.object as Pod | undefined;
  if (pod !== undefined) return isWithoutVolume(view, pod);
  return usesOfClaim(view, uid).some(
    ({ volume }) => primaryOf(volume) !== node && failoversOf(volume).some(({ from }) => from === node),
  );
}

/** Returns the loss and the command with which an operator gives up the pod with this claim. */
export function consentFor(view: ClusterView, node: string, uid: string): string | undefined {
  return keptAmong(usesOfClaim(view, uid), node)?.wait;
}
