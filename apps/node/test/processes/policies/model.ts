/** Kubernetes' rules for NetworkPolicies, one connection at a time, and a generator of policies. Shares no code with the product. */
import { BlockList } from "node:net";
import { seededRandom } from "@revoada/fabric/memory";

type Labels = Record<string, string>;

export interface ModelPod {
  readonly namespace: string;
  readonly namespaceLabels: Labels;
  readonly labels: Labels;
  readonly address: string;
  readonly ports: readonly { name: string; protocol: string; containerPort: number }[];
}

function selects({ matchLabels = {}, matchExpressions = [] }: any, labels: Labels): boolean {
  const meets = ({ key, operator, values }: any): boolean => {
    if (operator === "In") return values.includes(labels[key]);
    if (operator === "NotIn") return !values.includes(labels[key]);
    return operator === "Exists" ? key in labels : !(key in labels);
  };
  return Object.keys(matchLabels).every((key) => labels[key] === matchLabels[key]) && matchExpressions.every(meets);
}

function isIn(cidrs: readonly string[], address: string): boolean {
  const list = new BlockList();
  for (const [network = "", bits] of cidrs.map((cidr) => cidr.split("/"))) list.addSubnet(network, Number(bits));
  return list.check(address);
}

function isPeer({ ipBlock, namespaceSelector, podSelector = {} }: any, namespace: string, pod: ModelPod): boolean {
  if (ipBlock) return isIn([ipBlock.cidr], pod.address) && !isIn(ipBlock.except ?? [], pod.address);
  const isInNamespace = namespaceSelector
    ? selects(namespaceSelector, pod.namespaceLabels)
    : pod.namespace === namespace;
  return isInNamespace && selects(podSelector, pod.labels);
}

export function allows(
  policies: readonly any[],
  from: ModelPod,
  to: ModelPod,
  protocol: string,
  port: number,
): boolean {
  const isPort = (entry: any): boolean => {
    if ((entry.protocol ?? "TCP") !== protocol) return false;
    if (typeof entry.port === "string")
      return to.ports.some((one) => one.name === entry.port && one.protocol === protocol && one.containerPort === port);
    return entry.port === undefined || (entry.port <= port && port <= (entry.endPort ?? entry.port));
  };
  const passes = (type: string, field: string, subject: ModelPod, peer: ModelPod): boolean => {
    const isolating = policies.filter(
      ({ metadata, spec }) =>
        metadata.namespace === subject.namespace &&
        selects(spec.podSelector, subject.labels) &&
        (spec.policyTypes?.includes(type) ?? (type === "Ingress" || spec.egress?.length > 0)),
    );
    const fits = (rule: any): boolean =>
      (!rule.ports?.length || rule.ports.some(isPort)) &&
      (rule[field].length === 0 || rule[field].some((one: any) => isPeer(one, subject.namespace, peer)));
    return isolating.length === 0 || isolating.some(({ spec }) => spec[type.toLowerCase()].some(fits));
  };
  return from === to || (passes("Egress", "to", from, to) && passes("Ingress", "from", to, from));
}

export function networkPolicy(namespace: string, name: string, spec: object): any {
  return { apiVersion: "networking.k8s.io/v1", kind: "NetworkPolicy", metadata: { namespace, name }, spec };
}

/** Two policies for each namespace. */
export function generatePolicies(seed: number, pods: readonly ModelPod[]): any[] {
  const random = seededRandom(seed);
  const pick = <T>(...choices: T[]): T => random.pick(choices);
  const some = (make: () => object) => Array.from({ length: pick(0, 1, 1, 2, 2, 3) }, make);
  const selector = (of: "labels" | "namespaceLabels"): object => {
    const [key, value] = pick(...Object.entries(pick(...pods)[of]));
    return pick<object>(
      {},
      { matchLabels: { [key]: value } },
      { matchExpressions: [{ key, operator: pick("In", "NotIn"), values: [value, pick(...pods)[of][key] ?? "none"] }] },
      { matchExpressions: [{ key, operator: pick("Exists", "DoesNotExist") }] },
    );
  };
  const block = () => pick(...pods.flatMap(({ address }) => [`${address}/32`, address.replace(/\d+$/, "0/24")]));
  const peer = () =>
    pick<object>(
      { podSelector: selector("labels") },
      { namespaceSelector: selector("namespaceLabels") },
      { namespaceSelector: selector("namespaceLabels"), podSelector: selector("labels") },
      { ipBlock: { cidr: block() } },
      { ipBlock: { cidr: pick("0.0.0.0/0", "10.244.0.0/16"), except: [block(), block()] } },
    );
  const port = () => ({
    protocol: pick(undefined, "TCP", "UDP", "UDP", "SCTP"),
    ...pick<object>(
      {},
      { port: pick(80, 81, 82) },
      { port: pick("web", "data") },
      { port: pick(79, 81), endPort: pick(81, 300) },
    ),
  });
  return [...new Set(pods.map(({ namespace }) => namespace))].flatMap((namespace) =>
    ["first", "second"].map((name) =>
      networkPolicy(namespace, name, {
        podSelector: selector("labels"),
        policyTypes: pick(undefined, ["Ingress"], ["Egress"], ["Ingress", "Egress"]),
        ingress: some(() => ({ from: some(peer), ports: some(port) })),
        egress: some(() => ({ to: some(peer), ports: some(port) })),
      }),
    ),
  );
}
