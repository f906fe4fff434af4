/** The programs of random clusters. Whether a trait is a weakness depends on the machines and on the other programs. */
import type { SeededRandom } from "@revoada/fabric/memory";
import { singletonAnnotation, unreachableTaint } from "@revoada/workload/internal/objects";
import type { PodSpec } from "@revoada/workload/objects";

export const roomLabel = "example.org/room";
export const diskLabel = "example.org/disk";
export const deletedConfigName = "settings";
const hostLabel = "kubernetes.io/hostname";

export interface Program {
  /** The names of its pods begin with this and a dash. */
  readonly name: string;
  readonly trait: Trait;
  readonly kind: "Deployment" | "StatefulSet" | "DaemonSet" | "Job" | "Pod";
  readonly replicas: number;
  /** More fields for the spec of its controller. */
  readonly controller?: object;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly pod?: Partial<PodSpec>;
  readonly container?: Partial<PodSpec["containers"][number]>;
  /** The class of each claim. */
  readonly claims?: readonly ("local" | "standby" | "lossless")[];
  /** The memory that each pod uses without requesting it. */
  readonly usedBytes?: number;
}

interface Context {
  readonly name: string;
  readonly random: SeededRandom;
  readonly machines: readonly { readonly name: string; readonly zone: string }[];
  /** Of the largest machine. */
  readonly memoryBytes: number;
  /** The name of the program that another may have to run beside. */
  readonly partner: string;
}

type Draw = (context: Context) => Partial<Program>;

function nearTo(app: string, topologyKey: string) {
  return { requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey, labelSelector: { matchLabels: { app } } }] };
}

function request({ random, memoryBytes }: Context, shares = [0.3, 0.45, 0.6]): NonNullable<Program["container"]> {
  return { resources: { requests: { memory: String(Math.floor(memoryBytes * random.pick(shares))) } } };
}

const toleration = { key: unreachableTaint, operator: "Exists", effect: "NoExecute" } as const;
const several = ({ random, machines }: Context): number => 1 + random.below(machines.length);

/** Only a weakness of the cluster keeps these down. */
export const soundTraits = [
  "replicas",
  "singleton",
  "recreate",
  "statefulSet",
  "daemonSet",
  "job",
  "briefToleration",
  "standbyVolume",
] as const;

export const riskyTraits = [
  "barePod",
  "jobWithoutRetry",
  "endlessToleration",
  "nodeName",
  "nodeLabel",
  "antiAffinity",
  "podAffinity",
  "spread",
  "hostPort",
  "largeRequest",
  "highPriority",
  "unrequestedMemory",
  "deletedConfig",
  "missingImage",
  "localVolume",
  "noMaxLoss",
  "twoVolumes",
  "unfencedVolume",
  "largeOnVolume",
] as const;

export type Trait = (typeof soundTraits)[number] | (typeof riskyTraits)[number];

const draws: Readonly<Record<Trait, Draw>> = {
  replicas: (context) => ({ replicas: several(context) }),
  singleton: () => ({ annotations: { [singletonAnnotation]: "true" } }),
  recreate: () => ({ controller: { strategy: { type: "Recreate" } } }),
  statefulSet: ({ random }) => ({ kind: "StatefulSet", replicas: 1 + random.below(3) }),
  daemonSet: () => ({ kind: "DaemonSet" }),
  job: () => ({ kind: "Job" }),
  briefToleration: () => ({ pod: { tolerations: [{ ...toleration, tolerationSeconds: 12 }] } }),
  standbyVolume: ({ random }) => ({ kind: random.pick(["Deployment", "StatefulSet"]), claims: ["standby"] }),
  barePod: () => ({ kind: "Pod" }),
  jobWithoutRetry: () => ({ kind: "Job", controller: { backoffLimit: 0 } }),
  endlessToleration: () => ({ pod: { tolerations: [toleration] } }),
  nodeName: ({ random, machines }) => ({ pod: { nodeName: random.pick(machines).name } }),
  nodeLabel: () => ({ pod: { nodeSelector: { [diskLabel]: "fast" } } }),
  antiAffinity: (context) => ({
    replicas: several(context),
    pod: { affinity: { podAntiAffinity: nearTo(context.name, context.random.pick([hostLabel, roomLabel])) } },
  }),
  podAffinity: ({ partner }) => ({ pod: { affinity: { podAffinity: nearTo(partner, hostLabel) } } }),
  spread(context) {
    const labelSelector = { matchLabels: { app: context.name } };
    const rule = { maxSkew: 1, topologyKey: roomLabel, whenUnsatisfiable: "DoNotSchedule", labelSelector } as const;
    const minDomains = context.random.pick([1, 3, 3]);
    return { replicas: 1 + several(context), pod: { topologySpreadConstraints: [{ ...rule, minDomains }] } };
  },
  hostPort: (context) => ({
    replicas: several(context),
    container: { ports: [{ containerPort: 8080, hostPort: 8080 }] },
  }),
  largeRequest: (context) => ({ replicas: several(context), container: request(context) }),
  highPriority: (context) => ({
    replicas: several(context),
    container: request(context),
    pod: { priorityClassName: "important" },
  }),
  unrequestedMemory: (context) => ({ replicas: several(context), usedBytes: 0.4 * context.memoryBytes }),
  deletedConfig: () => ({ container: { envFrom: [{ configMapRef: { name: deletedConfigName } }] } }),
  missingImage: () => ({ container: { image: "example.org/built-here:1", imagePullPolicy: "Never" } }),
  localVolume: ({ random }) => ({ kind: random.pick(["Deployment", "StatefulSet"]), claims: ["local"] }),
  noMaxLoss: () => ({ claims: ["lossless"] }),
  twoVolumes: () => ({ claims: ["standby", "standby"] }),
  unfencedVolume: () => ({ claims: ["standby"], annotations: { [singletonAnnotation]: "false" } }),
  largeOnVolume: (context) => ({ claims: ["standby"], container: request(context, [0.6]) }),
};

export function drawProgram(trait: Trait, context: Context): Program {
  return { name: context.name, trait, kind: "Deployment", replicas: 1, ...draws[trait](context) };
}
