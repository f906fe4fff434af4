import { stateOfPod, statusOf } from "@revoada/workload/internal/objects";
import { isPodReady, type Pod } from "@revoada/workload/objects";
import { publishedName, serviceLabel, serviceLabelValue } from "../../names.ts";
import { apiOf, type ProjectTarget } from "../api/project-api.ts";
import { type ContainerState, stateOfContainer, stateWithoutPod } from "../cluster/container-states.ts";
import { readLiveServices, selectServices } from "../cluster/live-services.ts";
import { listOneOffs } from "../cluster/one-offs.ts";
import { podsOf, restartsOf, stateOfService } from "../cluster/service-state.ts";
import { containersIn, currentEndings, type LiveService } from "../cluster/workloads.ts";
import { addressesOf, type ExposedObject, hostsOf } from "../network/addresses.ts";
import { certificateProblems } from "../network/hosts.ts";

/** The container of a service. `pod`, `node` and `created` are null while it has none. */
export interface ContainerSummary {
  readonly service: string;
  readonly pod: string | null;
  readonly image: string;
  readonly node: string | null;
  readonly restarts: number;
  /** In RFC 3339. */
  readonly created: string | null;
  readonly state: ContainerState;
  /** False while its health check fails, or it does not run. */
  readonly isHealthy: boolean;
  /** Null unless it has ended. */
  readonly exitCode: number | null;
  /** The state in words, for people. */
  readonly status: string;
  /** Such as `192.0.2.1:8080->80/tcp`. */
  readonly ports: readonly string[];
}

/** What a project runs now. */
export interface ContainerList {
  readonly containers: readonly ContainerSummary[];
  /** The containers of `run`. */
  readonly oneOffs: readonly ContainerSummary[];
  readonly urls: readonly string[];
  /** What is wrong with the certificates of the URLs. */
  readonly warnings: readonly string[];
}

function rowOf(member: LiveService, pod: Pod | undefined, published: ExposedObject | undefined): ContainerSummary {
  const container = (pod?.spec.containers ?? containersIn(member.workload)).find(
    ({ name }) => name === member.container,
  );
  const [address = "pending"] = addressesOf(published);
  const ports = published?.spec?.ports?.flatMap(({ port, targetPort, protocol = "TCP" }) => {
    const target = container?.ports?.find(({ name }) => name === targetPort);
    return target === undefined ? [] : `${address}:${port}->${target.containerPort}/${protocol.toLowerCase()}`;
  });
  return {
    service: member.service,
    pod: pod?.metadata.name ?? null,
    image: container?.image ?? "",
    node: pod?.spec.nodeName ?? null,
    restarts: restartsOf(pod),
    created: pod?.metadata.creationTimestamp ?? null,
    state: pod === undefined ? stateWithoutPod(member) : stateOfContainer(pod),
    isHealthy: pod !== undefined && isPodReady(pod),
    exitCode: (pod ? statusOf(pod)?.state?.terminated : currentEndings(member.workload)[0])?.exitCode ?? null,
    status: (pod === undefined ? stateOfService(member) : stateOfPod(pod)).text,
    ports: ports ?? [],
  };
}

function oneOffRow(pod: Pod): ContainerSummary {
  const { metadata, spec } = pod;
  return {
    service: metadata.labels?.[serviceLabel] ?? "",
    pod: metadata.name,
    image: spec.containers[0]?.image ?? "",
    node: spec.nodeName ?? null,
    restarts: 0,
    created: metadata.creationTimestamp ?? null,
    state: stateOfContainer(pod),
    isHealthy: isPodReady(pod),
    exitCode: statusOf(pod)?.state?.terminated?.exitCode ?? null,
    status: stateOfPod(pod).text,
    ports: [],
  };
}

/** Lists the containers of the named services, or of all. Rejects with `FACE_RESOURCE_NOT_FOUND` for an unknown name. */
export async function listContainers(target: ProjectTarget, names: readonly string[] = []): Promise<ContainerList> {
  const api = apiOf(target);
  const isOf = (name: string, { service }: ContainerSummary): boolean => service === serviceLabelValue(name);
  const runs = (await listOneOffs(api)).map(oneOffRow);
  const oneOffs = runs.filter((row) => names.length === 0 || names.some((name) => isOf(name, row)));
  // A service may have only containers of `run`.
  const others = names.filter((name) => !oneOffs.some((row) => isOf(name, row)));
  if (others.length > 0 || names.length === 0) await selectServices(api, others);
  const services = await readLiveServices(api, names);
  const published = await api.get<ExposedObject>("Service", publishedName);
  const ingresses = await api.listOwn<ExposedObject>("Ingress");
  const urls = ingresses.flatMap(hostsOf).map((host) => `https://${host}`);
  const containers = services.flatMap((member) => {
    const pods = podsOf(member);
    return (pods.length > 0 ? pods : [undefined]).map((pod) => rowOf(member, pod, published));
  });
  return { containers, oneOffs, urls, warnings: ingresses.flatMap(certificateProblems) };
}
