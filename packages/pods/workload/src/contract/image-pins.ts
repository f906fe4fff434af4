/** Which bytes the containers of a pod run, and how a replacement is told to run the same. */
import { isRecord } from "@revoada/utils";
import type { Container } from "../types/container.ts";
import type { KubernetesObject } from "../types/meta.ts";
import type { Pod, PodSpec } from "../types/pod.ts";

/** On a pod that replaces a lost or moved one: the JSON of its {@link ImagePins}, with its own uid as `pod`. */
export const pinsAnnotation = "revoada.dev/pinned-images";

/** On a pod, as `true`: its containers get `RunContainer.needsCurrentTag`. */
export const currentTagsAnnotation = "revoada.dev/current-tags";

/** What an image name stood for when a container started. */
export interface ImagePin {
  /** As in the pod's spec. */
  readonly image: string;
  /** `@sha256:…` of the manifest or index. An image that came from no registry has only its id, `sha256:…`. */
  readonly digest: string;
}

/** What a pod passes on to its replacement. */
export interface ImagePins {
  /** By the container's name. */
  readonly containers: Readonly<Record<string, ImagePin>>;
  /** Of the node that ran them. An id means nothing on another architecture. */
  readonly architecture?: string;
  /** The nodes on which earlier replacements could not pull. */
  readonly failedOn?: readonly string[];
  /** True if the replaced pod was deleted or had ended, and was not disrupted. */
  readonly wasAsked?: boolean;
  /** True if a restore has chosen the bytes. The tag may then name the version that ruined the data, so the pod never falls back to it. */
  readonly isRestored?: boolean;
  /** True while no replaced pod has passed on its own pins to these. */
  readonly isOpen?: boolean;
}

export const handoverKind: { readonly group: string; readonly kind: string } = {
  group: "images.revoada.dev",
  kind: "ImageHandover",
};

/** The pins of a pod whose replacement does not exist yet. Its name is that pod's uid. */
export interface ImageHandover extends KubernetesObject {
  readonly spec?: {
    /** The uid of the pod's controller. */
    readonly owner?: string;
    /** Tells which of its pods can be the replacement. */
    readonly slot?: string;
    readonly pins?: ImagePins;
    /** True if a restore has written it, for a pod of the backup. */
    readonly isFromBackup?: boolean;
  };
}

const digestPattern = /^@?sha\d+:[\da-f]{64,128}$/;
const pullFailures = new Set(["ErrImagePull", "ImagePullBackOff", "ErrImageNeverPull"]);

/** An image name with Docker's defaults filled in, as runtimes list it. A digest replaces the tag. */
export function fullImageName(image: string): string {
  const host = /^([^/]*[.:][^/]*|localhost)\//.exec(image)?.[1];
  const registry = host?.replace(/^(index|registry-1)\.docker\.io$/, "docker.io") ?? "docker.io";
  const rest = host === undefined ? image : image.slice(host.length + 1);
  const [, path = "", tag = ":latest", digest] = /^([^:@]*)(:[^@]*)?(@.*)?$/.exec(rest) ?? [];
  return `${registry}/${registry === "docker.io" && !path.includes("/") ? "library/" : ""}${path}${digest ?? tag}`;
}

/** The pin for a run's `imageID`. Undefined if that names another repository, which need not have the same digest. */
export function pinOfRun(image: string, imageId: unknown): ImagePin | undefined {
  if (typeof imageId !== "string") return undefined;
  const [, source = "", digest = imageId] = /^([^@]*)(@.*)$/.exec(imageId) ?? [];
  if (!digestPattern.test(digest)) return undefined;
  // Earlier releases report the mirror's address in place of the registry.
  const path = /\/[^:@]*/.exec(fullImageName(image))?.[0] ?? "";
  return source === "" || source.endsWith(path) ? { image, digest } : undefined;
}

/** The value of JSON from an annotation. Undefined if it is missing or damaged. */
export function annotatedJson(text: string | undefined): unknown {
  try {
    return text === undefined ? undefined : JSON.parse(text);
  } catch {
    return undefined;
  }
}

export function isPin(value: unknown): value is ImagePin {
  if (!isRecord(value)) return false;
  const { image, digest } = value;
  return typeof image === "string" && typeof digest === "string" && digestPattern.test(digest);
}

/** Undefined for anything but well-formed pins. */
export function parsePins(value: unknown): ImagePins | undefined {
  if (!isRecord(value)) return undefined;
  const { containers, architecture, failedOn, wasAsked, isRestored, isOpen } = value;
  if (!isRecord(containers) || !Object.values(containers).every(isPin)) return undefined;
  return {
    containers: containers as ImagePins["containers"],
    ...(typeof architecture === "string" && { architecture }),
    ...(Array.isArray(failedOn) && { failedOn: failedOn.filter((node) => typeof node === "string") }),
    ...(wasAsked === true && { wasAsked }),
    ...(isRestored === true && { isRestored }),
    ...(isOpen === true && { isOpen }),
  };
}

/** The pins that a pod got from the one that it replaces. A copy of its manifest has none. */
export function inheritedPins({ metadata }: Pod): ImagePins | undefined {
  const value = annotatedJson(metadata.annotations?.[pinsAnnotation]);
  return isRecord(value) && value["pod"] === metadata.uid ? parsePins(value) : undefined;
}

/** Makes a pod run the pinned bytes. Its spec keeps the names that the user wrote. */
export function withPins(pod: Pod, pins: ImagePins | undefined): Pod {
  if (pins === undefined) return pod;
  const { metadata } = pod;
  const annotations = { ...metadata.annotations, [pinsAnnotation]: JSON.stringify({ pod: metadata.uid, ...pins }) };
  return { ...pod, metadata: { ...metadata, annotations } };
}

/** The init and main containers that name an image. */
export function imageContainers(spec: PodSpec): readonly (Container & { readonly image: string })[] {
  return [...(spec.initContainers ?? []), ...spec.containers].filter((one): one is Container & { image: string } =>
    Boolean(one.image),
  );
}

function statusesOf({ status }: Pod): NonNullable<NonNullable<Pod["status"]>["containerStatuses"]> {
  return [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
}

/** True for a pod that has yet to start, and waits for an image that its node failed to get. */
export function cannotPull(pod: Pod): boolean {
  if (pod.status?.phase !== "Pending") return false;
  return statusesOf(pod).some(({ state }) => pullFailures.has(state?.waiting?.reason ?? ""));
}

/** What the pod's containers last ran, or else are to run. `ownArchitecture` is that of its node. Undefined if nothing is known. */
export function pinsOf(pod: Pod, ownArchitecture?: string): ImagePins | undefined {
  const inherited = inheritedPins(pod);
  const statuses = statusesOf(pod);
  const entries = imageContainers(pod.spec).flatMap(({ name, image }) => {
    const status = statuses.find((one) => one.name === name && one.image === image);
    // After a change of the image, a container of an earlier release shows the new name with the old id until the pull succeeds.
    const mayBeStale = (pod.metadata.generation ?? 1) > 1 && pullFailures.has(status?.state?.waiting?.reason ?? "");
    const pin = (mayBeStale ? undefined : pinOfRun(image, status?.imageID)) ?? inherited?.containers[name];
    return pin?.image === image ? [[name, pin] as const] : [];
  });
  if (entries.length === 0) return undefined;
  const architecture = statuses.some(({ imageID }) => imageID) ? ownArchitecture : inherited?.architecture;
  const failedBefore = pod.status?.phase === "Pending" ? (inherited?.failedOn ?? []) : [];
  const failedOn = [...new Set([...failedBefore, ...(cannotPull(pod) ? [pod.spec.nodeName ?? ""] : [])])];
  return {
    containers: Object.fromEntries(entries),
    ...(architecture !== undefined && { architecture }),
    ...(failedOn.length > 0 && { failedOn }),
    ...(inherited?.isRestored && { isRestored: true }),
  };
}

/** True if no volume outlasts the pod, so that another version finds no data there. Such a pod runs its tag once its pinned bytes are gone. */
export function mayDropPins(pod: Pod): boolean {
  if (inheritedPins(pod)?.isRestored) return false;
  return (pod.spec.volumes ?? []).every(
    (one) => one.emptyDir ?? one.configMap ?? one.secret ?? one.downwardAPI ?? one.projected ?? one.image,
  );
}

/** The digest that a container must run on a node of this architecture, if any. */
export function pinnedDigest(
  pins: ImagePins | undefined,
  { name, image }: Pick<Container, "name" | "image">,
  architecture: string | undefined,
): string | undefined {
  const pin = pins?.containers[name];
  if (pin === undefined || image === undefined || pin.image !== image) return undefined;
  if (image.includes("@")) return image.slice(image.indexOf("@"));
  return pin.digest.startsWith("@") || (pins?.architecture ?? architecture) === architecture ? pin.digest : undefined;
}
