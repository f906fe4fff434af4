/** What the pods of a Service contribute to its Endpoints and EndpointSlices. */
import { dependencyWaitReason, publishStartedAnnotation } from "../../../contract/docker-options.ts";
import { reachedPort } from "../../../contract/pod-marks.ts";
import { referenceTo } from "../../../helpers/objects.ts";
import { isPodFinished, isPodReady } from "../../../helpers/pods.ts";
import type { KubernetesObject } from "../../../types/meta.ts";
import type { Pod } from "../../../types/pod.ts";
import type {
  EndpointAddress,
  EndpointPort,
  EndpointSliceEndpoint,
  Service,
  ServicePort,
} from "../../../types/service.ts";
import type { PodSummary } from "../../engine/pod-summaries.ts";
import { isOnLostNode } from "../nodes/loss-reasons.ts";

/** Every node receives each write, so a Service that has more ready pods than this collects further ones for a while. */
const maxUnpacedPods = 100;
const pauseMs = 1_000;

type ZoneOf = (node: string) => string | undefined;

/** A pod as a Service publishes it. */
export interface Backend {
  readonly name: string;
  readonly isReady: boolean;
  readonly ports: readonly EndpointPort[];
  readonly portsText: string;
  readonly address: EndpointAddress;
  readonly endpoint: EndpointSliceEndpoint;
}

/** Resolves a target port; undefined if the pod has no port of that name. */
function portOf(
  pod: Pod,
  { name, port, protocol = "TCP", targetPort = port, appProtocol }: ServicePort,
): EndpointPort | undefined {
  const declared = [...pod.spec.containers, ...(pod.spec.initContainers ?? [])].flatMap(
    (container) => container.ports ?? [],
  );
  const wanted =
    typeof targetPort === "number"
      ? targetPort
      : declared.find((one) => one.name === targetPort && (one.protocol ?? "TCP") === protocol)?.containerPort;
  if (wanted === undefined) return undefined;
  return {
    ...(name === undefined ? {} : { name }),
    port: reachedPort(pod, wanted, protocol),
    protocol,
    ...(appProtocol === undefined ? {} : { appProtocol }),
  };
}

/** The phase stays `Running` on a lost node, and through a reboot, after which the pod may wait for others again. */
function hasStarted(pod: Pod): boolean {
  const { status } = pod;
  const isHeld = status?.containerStatuses?.some(({ state }) => state?.waiting?.reason === dependencyWaitReason);
  return status?.phase === "Running" && isHeld !== true && !isOnLostNode(pod);
}

function isServing(pod: Pod, service: Service): boolean {
  const isOpen = service.spec?.publishNotReadyAddresses === true;
  const isUp = service.metadata.annotations?.[publishStartedAnnotation] === "true" ? hasStarted : isPodReady;
  return isOpen || (isUp(pod) && pod.metadata.deletionTimestamp === undefined);
}

function addressOf(pod: Pod, service: Service): EndpointAddress {
  const { nodeName, hostname, subdomain } = pod.spec;
  return {
    ip: pod.status?.podIP ?? "",
    ...(hostname === undefined || subdomain !== service.metadata.name ? {} : { hostname }),
    ...(nodeName === undefined ? {} : { nodeName }),
    targetRef: referenceTo(pod),
  };
}

function endpointOf(pod: Pod, service: Service, zoneOf: ZoneOf): EndpointSliceEndpoint {
  const { ip, targetRef: _, ...rest } = addressOf(pod, service);
  const zone = zoneOf(pod.spec.nodeName ?? "");
  return {
    addresses: [ip],
    conditions: {
      ready: isServing(pod, service),
      serving: isPodReady(pod),
      terminating: pod.metadata.deletionTimestamp !== undefined,
    },
    ...rest,
    ...(zone === undefined ? {} : { zone }),
    targetRef: referenceTo(pod),
  };
}

function backendOf(pod: Pod, service: Service, zoneOf: ZoneOf): Backend | undefined {
  if ((pod.status?.podIP ?? "") === "" || isPodFinished(pod)) return undefined;
  const wanted = service.spec?.ports ?? [];
  const ports = wanted.flatMap((port) => portOf(pod, port) ?? []);
  if (ports.length === 0 && wanted.length > 0) return undefined;
  return {
    name: pod.metadata.name,
    isReady: isServing(pod, service),
    ports,
    portsText: JSON.stringify(ports),
    address: addressOf(pod, service),
    endpoint: endpointOf(pod, service, zoneOf),
  };
}

/** The backends of one version of a Service, and when their changes must be written. */
export class Backends implements PodSummary {
  readonly #service: Service;
  readonly #zoneOf: ZoneOf;
  readonly #byName = new Map<string, Backend>();
  #published: ReadonlySet<KubernetesObject> | undefined;
  #pauseEndMs = 0;
  #dueMs = 0;

  constructor(service: Service, zoneOf: ZoneOf) {
    this.#service = service;
    this.#zoneOf = zoneOf;
  }

  replace(before: Pod | undefined, after: Pod | undefined): void {
    const { name } = ((after ?? before) as Pod).metadata;
    const former = this.#byName.get(name);
    const next = after && backendOf(after, this.#service, this.#zoneOf);
    if (JSON.stringify(former) === JSON.stringify(next)) return;
    if (next === undefined) this.#byName.delete(name);
    else this.#byName.set(name, next);
    // A pod that stops relies on losing its traffic at once.
    this.#dueMs = former?.isReady === true ? 0 : Math.min(this.#dueMs, this.#pauseEndMs);
  }

  /** The backends that are reached at the same ports, in the order of their names. */
  groups(): readonly (readonly Backend[])[] {
    const sorted = [...this.#byName.values()].sort((one, other) => (one.name < other.name ? -1 : 1));
    return [...Map.groupBy(sorted, ({ portsText }) => portsText).values()];
  }

  /** The monotonic time of the next write. It is due at once if the last one was refused, rolled back or overwritten. */
  dueMs(stored: readonly KubernetesObject[]): number {
    const published = this.#published;
    return published?.size === stored.length && stored.every((object) => published.has(object)) ? this.#dueMs : 0;
  }

  /** Records the objects that show the current backends. */
  publish(objects: readonly KubernetesObject[], nowMs: number): void {
    const ready = this.#byName.values().reduce((count, { isReady }) => count + Number(isReady), 0);
    this.#published = new Set(objects);
    this.#pauseEndMs = ready > maxUnpacedPods ? nowMs + pauseMs : 0;
    this.#dueMs = Infinity;
  }
}
