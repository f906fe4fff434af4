import {
  isFabricError,
  PodRuntimeError,
  type PodRuntimeErrorCode,
  type RunSpec,
  type RunStatus,
} from "@revoada/fabric";
import { dockerOptionsAnnotation } from "../../contract/docker-options.ts";
import {
  currentTagsAnnotation,
  type ImagePin,
  inheritedPins,
  mayDropPins,
  pinnedDigest,
  pinOfRun,
  pinsOf,
} from "../../contract/image-pins.ts";
import { isWorkloadKind, restoredImagesAnnotation } from "../../contract/restored-images.ts";
import { controllerOf } from "../../helpers/objects.ts";
import { containerStatusOf } from "../../helpers/pods.ts";
import type { Pod } from "../../types/pod.ts";
import { hostArchitecture } from "../host-info.ts";

/** These give the controllers time to move the pod to a node that has its bytes. */
const pinnedAttempts = 2;

/** Of an event that a runtime reports while it starts a program. */
export function typeOfStartEvent(reason: string): "Normal" | "Warning" {
  return reason === "WrongArchitecture" ? "Warning" : "Normal";
}

/** True if waiting will not bring the pinned bytes, as it would after an outage of the registry. A runtime's message begins with the cause. */
function isGone(error: unknown, digest: string): boolean {
  if (!isFabricError(error, "RUNTIME_IMAGE_NOT_FOUND")) return isFabricError(error, "RUNTIME_IMAGE_NEVER_PULL");
  return !digest.startsWith("@") || /^(\S+ has no such image|the image is not built for)/.test(error.message);
}

/** A runtime advises to delete the pod, which does not end the pins of a restored workload. */
function withRestoreRemedy(pod: Pod, error: unknown): unknown {
  const owner = controllerOf(pod);
  if (!inheritedPins(pod)?.isRestored || owner === undefined || !isWorkloadKind(owner)) return error;
  if (!isFabricError(error, "RUNTIME_IMAGE_NOT_FOUND", "RUNTIME_IMAGE_NEVER_PULL")) return error;
  const remedy = `; a restore has chosen this version. To run what the tag names now, remove the annotation ${restoredImagesAnnotation} from the workload, and delete the pod`;
  return new PodRuntimeError(
    error.code as PodRuntimeErrorCode,
    error.message.replace(/; the pod must go on .*$/, remedy),
  );
}

/** True if the last agent saw this run crash, so that no reboot can have ended it. */
function hasCrashed(pod: Pod, { program, run, cause }: RunStatus): boolean {
  const status = containerStatusOf(pod, program);
  return (
    cause !== "session-ended" && status?.state?.waiting?.reason === "CrashLoopBackOff" && status.restartCount === run
  );
}

/** Under Docker, a container restarts with its own image, also after a pull has moved the tag. */
function keepsImage({ metadata, spec }: Pod, { program }: RunStatus): boolean {
  const policy = spec.containers.find(({ name }) => name === program)?.imagePullPolicy;
  return metadata.annotations?.[dockerOptionsAnnotation] !== undefined && policy === "IfNotPresent";
}

/**
 * Decides which starts of a pod's containers must run the same bytes as before: all those of a replacement, and all after a reboot or the end of a
 * session. A container that has only ever exited by itself follows its pull policy, as in Kubernetes, unless it has Docker's options.
 */
export class PodImages {
  readonly #interrupted = new Map<string, ImagePin>();
  readonly #failures = new Map<string, number>();

  /** `held` are the runs that the runtime still has when the agent starts. */
  constructor(pod: Pod, held: ReadonlyMap<string, RunStatus>) {
    for (const [name, pin] of Object.entries(pinsOf(pod)?.containers ?? {}))
      if (held.get(name)?.state !== "running" && containerStatusOf(pod, name)?.imageID)
        this.#interrupted.set(name, pin);
    // These can be newer than the stored status, and a static pod has no other record.
    for (const run of held.values()) {
      if (hasCrashed(pod, run) && !keepsImage(pod, run)) this.#interrupted.delete(run.program);
      else if (run.state !== "running") this.#keep(run, run.image);
    }
  }

  onRun(pod: Pod, run: RunStatus): void {
    if (run.cause === "session-ended" || keepsImage(pod, run))
      this.#keep(run, run.image ?? containerStatusOf(pod, run.program)?.image);
  }

  /** Calls `start` with the container's pin, if it has one. */
  async start(
    pod: Pod,
    spec: RunSpec,
    start: (spec: RunSpec) => Promise<RunStatus>,
    warn: (message: string) => void,
  ): Promise<RunStatus> {
    const architecture = hostArchitecture();
    const digest =
      pinnedDigest({ containers: Object.fromEntries(this.#interrupted) }, spec, architecture) ??
      pinnedDigest(inheritedPins(pod), spec, architecture);
    const needsCurrentTag = pod.metadata.annotations?.[currentTagsAnnotation] === "true";
    if (digest === undefined)
      return start(needsCurrentTag ? { ...spec, container: { ...spec.container, needsCurrentTag } } : spec);
    const failures = this.#failures.get(spec.name) ?? 0;
    if (failures < pinnedAttempts)
      return start({ ...spec, container: { ...spec.container, pinnedDigest: digest } }).catch((error: unknown) => {
        if (mayDropPins(pod) && isGone(error, digest)) this.#failures.set(spec.name, failures + 1);
        throw withRestoreRemedy(pod, error);
      });
    // If the tag fails too, the pin is tried again.
    this.#failures.delete(spec.name);
    const run = await start(spec);
    this.#keep(run, spec.image);
    warn(`this node cannot get ${digest}, which ran before, so the container runs what "${spec.image}" names now`);
    return run;
  }

  #keep({ program, imageId }: RunStatus, image: string | undefined): void {
    const pin = image === undefined ? undefined : pinOfRun(image, imageId);
    if (pin !== undefined) this.#interrupted.set(program, pin);
  }
}
