import { hash } from "node:crypto";
import { seededRandom } from "@revoada/fabric/memory";
import { expect, test } from "vitest";
import { type Cidr, parseCidr } from "../src/core/ipv4.ts";
import { updateScript } from "../src/core/nft-table.ts";
import type { NetworkNode } from "../src/core/nodes.ts";
import { intervalsOf } from "../src/core/policies/address-blocks.ts";
import { type FilterInput, FilterTable } from "../src/core/policies/filter-table.ts";
import { readPolicy } from "../src/core/policies/policy.ts";

const cidr = (text: string) => parseCidr(text) as Cidr;
const node = (index: number) =>
  ({ name: `n${index}`, address: `192.0.2.${index}`, pods: cidr(`10.244.${index}.0/24`) }) as NetworkNode;
const read = (spec: unknown) => readPolicy({ namespace: "shop", name: "p", spec });
const pod = (onNode: number, address: string, uid = address) => ({
  ...{ namespace: "shop", name: uid, uid, node: `n${onNode}`, address },
  ...{ labels: {}, ports: [] },
});

function inputOf(input: Partial<FilterInput>): FilterInput {
  return {
    ...{ self: node(0), nodes: Array.from({ length: 30 }, (_, index) => node(index)), range: cidr("10.244.0.0/16") },
    ...{ attachments: [], pods: [], namespaces: [], policies: [read({ ingress: [{ from: [{ podSelector: {} }] }] })] },
    digest: (text) => hash("sha256", text),
    ...input,
  };
}

function isUpdated(filter: FilterTable, input: FilterInput): boolean {
  for (const steps = filter.update(input); ;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

function filterOf(input: Partial<FilterInput>): FilterTable {
  const filter = new FilterTable(inputOf(input));
  Array.from(filter.build());
  return filter;
}

test.for([
  { from: "all" },
  { from: [{}] },
  { from: [{ podSelector: "web" }] },
  { from: [{ podSelector: { matchExpressions: [{ key: "a", operator: "NotIn" }] } }] },
  { from: [{ ipBlock: { cidr: "10.0.0.0/8", except: ["10.1"] } }] },
  { ports: [{ protocol: "tcp accept" }] },
  { ports: [{ port: 90, endPort: 80 }] },
  { ports: [{ endPort: 80 }] },
])("the invalid rule %j allows nothing", (rule) => {
  expect(read({ ingress: [rule] })).toMatchObject({ ingress: [], egress: undefined, isValid: false });
});

test("a rule for IPv6 peers only is not a rule for all peers", () => {
  const policy = read({ ingress: [{ from: [{ ipBlock: { cidr: "::/0" } }] }] });
  expect(policy).toMatchObject({ ingress: [{ peers: [] }], isValid: true });
});

test("an ipBlock loses its overlapping exceptions, and the tunnel of a node follows that node", () => {
  const except = ["192.0.2.0/30", "192.0.2.1/32", "192.0.2.5/32"].map(cidr);
  const nodes = [node(1), node(9)];
  expect(intervalsOf({ cidr: cidr("192.0.2.0/24"), except }, nodes)).toEqual([
    "10.244.9.0-10.244.9.1",
    "192.0.2.4",
    "192.0.2.6-192.0.2.255",
  ]);
  expect(intervalsOf({ cidr: cidr("0.0.0.0/0"), except }, [node(1)]).slice(0, 2)).toEqual([
    "0.0.0.0-10.244.0.255",
    "10.244.1.2-192.0.1.255",
  ]);
});

test("a pod's status gives it no address outside its node's range, and none on this node", () => {
  const attachments = [{ uid: "heir", namespace: "shop", link: "veth1", mac: "", address: "10.244.0.2" }];
  const pods = [pod(0, "", "heir"), pod(0, "10.244.0.2", "gone"), pod(1, "10.244.2.2"), pod(1, "10.244.1.2 }")];
  expect([...filterOf({ attachments, pods }).pods.byAddress]).toMatchObject([["10.244.0.2", { uid: "heir" }]]);
});

test("one more pod among thousands adds two elements and changes no rule", () => {
  const pods = Array.from({ length: 2_000 }, (_, index) => {
    const onNode = 1 + Math.floor(index / 100);
    return pod(onNode, `10.244.${onNode}.${2 + (index % 100)}`);
  });
  const script = updateScript(filterOf({ pods: pods.slice(1) }).table, filterOf({ pods }).table);
  expect(script).toMatch(/^(add element [^,\n]*10\.244\.1\.2 [^,\n]*\n){2}$/);
});

test.for([20, 200])(
  "among %i pods and policies, an update reads the labels of no other pod and derives no policy",
  (length) => {
    const work = { reads: 0, digests: 0 };
    const pods = Array.from({ length }, (_, index) => ({
      ...pod(1, `10.244.1.${index + 2}`),
      get labels() {
        work.reads += 1;
        return { app: index };
      },
    }));
    const policies = pods.map(({ labels }) =>
      read({ podSelector: { matchLabels: labels }, ingress: [{ from: [{ podSelector: {} }] }] }),
    );
    const digest = (text: string): string => {
      work.digests += 1;
      return hash("sha256", text);
    };
    const input = inputOf({ pods, policies, digest });
    const filter = filterOf(input);
    Object.assign(work, { reads: 0, digests: 0 });
    expect(isUpdated(filter, input)).toBe(true);
    expect(work).toEqual({ reads: 0, digests: 0 });
    expect(isUpdated(filter, { ...input, pods: [...pods, { ...pod(2, "10.244.2.2"), labels: { app: 0 } }] })).toBe(
      true,
    );
    expect(work).toEqual({ reads: 0, digests: 1 });
  },
);

type Pick = <Item>(...items: Item[]) => Item;

function randomChange(input: FilterInput, pick: Pick): Partial<FilterInput> {
  const labels = () => pick({}, { app: "x" }, { app: "y" });
  const selector = () => ({ matchLabels: labels() });
  const peer = () =>
    pick<object>({ podSelector: selector() }, { namespaceSelector: selector(), podSelector: selector() });
  const rules = () =>
    pick([], [{ from: [peer()], to: [peer()], ports: pick<object[]>([], [{ port: "web" }], [{ port: 53 }]) }]);
  const namespace = pick("shop", "shop", "bank", "lab");
  const onNode = pick(0, 1, 2);
  const host = pick(2, 3, 4, 5, 6);
  const address = `10.244.${pick(onNode, onNode, 1)}.${pick(host, host, 2)}`;
  const ports = pick([], [{ name: "web", protocol: "TCP", port: pick(80, 80, 81, 0) }]);
  const next = { ...pod(onNode, address, `${onNode}-${host}`), namespace, labels: labels(), ports };
  const pods = input.pods.filter(({ uid }) => uid !== next.uid);
  const attached = { uid: `0-${pick(host, 2)}`, namespace, link: "veth", mac: "", address: `10.244.0.${host}` };
  const attachments = input.attachments.filter((one) => one.address !== attached.address);
  const spec = { podSelector: selector(), ingress: rules(), egress: rules() };
  const rare = pick<Partial<FilterInput>>(
    { policies: [...input.policies.slice(-3), readPolicy({ namespace, name: "p", spec })] },
    { namespaces: [{ name: namespace, labels: labels() }] },
    { nodes: [0, 1, pick(2, 2, 3)].map(node) },
    { attachments },
  );
  return pick(
    rare,
    { pods },
    { pods: [...pods, next] },
    { pods: [next, ...pods] },
    { attachments: [...attachments, attached] },
  );
}

test.for([0, 1, 2, 3, 4, 5])(
  "after random changes, an updated table equals a new one, and the former is untouched (seed %i)",
  (seed) => {
    const random = seededRandom(seed);
    const pick: Pick = (...items) => items[random.uint32() % items.length] as never;
    let input = inputOf({});
    let filter = filterOf(input);
    let updates = 0;
    for (let step = 0; step < 500; step++) {
      const former = filter.table;
      const copy = structuredClone(former);
      for (let count = pick(1, 1, 3); count > 0; count--) input = { ...input, ...randomChange(input, pick) };
      if (!isUpdated(filter, input)) filter = filterOf(input);
      else if (updateScript(former, filter.table) !== "") updates += 1;
      expect(updateScript(filter.table, filterOf(input).table), `step ${step}`).toBe("");
      expect(updateScript(copy, former)).toBe("");
    }
    expect(updates).toBeGreaterThan(50);
  },
);
