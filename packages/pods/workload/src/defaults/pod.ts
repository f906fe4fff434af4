import type { Container } from "../types/container.ts";
import type { Pod, PodSpec, PodTemplateSpec } from "../types/pod.ts";
import { withContainerDefaults } from "./container.ts";
import { changeEach, fill } from "./fill.ts";
import { withVolumeDefaults } from "./volume.ts";

const containerLists = ["containers", "initContainers"] as const;

/** The defaults shared by pods and templates. */
function withPodSpecDefaults(spec: PodSpec): PodSpec {
  let next = fill<PodSpec>(spec, {
    dnsPolicy: "ClusterFirst",
    restartPolicy: "Always",
    schedulerName: "default-scheduler",
    securityContext: {},
    terminationGracePeriodSeconds: 30,
  });
  for (const list of containerLists) next = changeEach(next, list, withContainerDefaults);
  next = changeEach(next, "ephemeralContainers", withContainerDefaults);
  // Keeps the deprecated `serviceAccount` equal to `serviceAccountName`.
  const account = next.serviceAccountName ?? next.serviceAccount;
  if (account !== undefined && account !== "")
    next = fill(next, { serviceAccountName: account, serviceAccount: account });
  return changeEach(next, "volumes", withVolumeDefaults);
}

/** Applies the defaults of a template. */
export function withTemplateDefaults(template: PodTemplateSpec): PodTemplateSpec {
  return { ...template, spec: withPodSpecDefaults(template.spec ?? { containers: [] }) };
}

function withRequests(container: Container): Container {
  const { limits, requests } = container.resources ?? {};
  if (limits === undefined || limits === null) return container;
  return { ...container, resources: { ...container.resources, requests: { ...limits, ...requests } } };
}

function withHostPorts(container: Container): Container {
  return changeEach(container, "ports", (port) =>
    (port.hostPort ?? 0) === 0 ? { ...port, hostPort: port.containerPort } : port,
  );
}

/** Applies the defaults of a pod, without the additions of admission. */
export function withPodDefaults(pod: Pod): Pod {
  let spec = withPodSpecDefaults(pod.spec ?? { containers: [] });
  for (const list of containerLists) {
    spec = changeEach(spec, list, withRequests);
    if (spec.hostNetwork === true) spec = changeEach(spec, list, withHostPorts);
  }
  return { ...pod, spec: fill(spec, { enableServiceLinks: true }) };
}
