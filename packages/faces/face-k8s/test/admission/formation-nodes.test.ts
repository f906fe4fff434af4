import type { ClusterNode, NodeId } from "@revoada/fabric";
import { expect, test } from "vitest";
import type { AdmissionRequest } from "../../src/admission/admission.ts";
import { formationRule } from "../../src/admission/formation-nodes.ts";
import type { KubeObject } from "../../src/api/object.ts";
import { KindRegistry } from "../../src/kinds/registry.ts";

const id = "ab".repeat(32) as NodeId;
const member: ClusterNode = { id, name: "n1", addresses: [], isAlive: true, facts: new Map() };

/** The orders that the formation gets for a write. */
async function ordersFor(
  request: Partial<AdmissionRequest>,
  isAlive = true,
  warning?: string,
  volumes: readonly object[] = [],
): Promise<readonly string[]> {
  const orders: string[] = [];
  const rule = formationRule(
    {
      list: () => [{ ...member, isAlive }],
      checkOrder: async (verb) => void orders.push(`check ${verb}`),
      order: async (verb, node) => void orders.push(`${verb} ${node === id ? "n1" : node}`),
    },
    async () => volumes as never,
    { removalWarning: async () => (orders.length === 0 ? warning : undefined) },
  );
  const kind = new KindRegistry().byKind("", "v1", "Node");
  const target = {
    kind,
    warn: (text: string) => orders.push(text),
    signal: new AbortController().signal,
  } as unknown as AdmissionRequest["target"];
  await rule.validate?.({ target, operation: "UPDATE", isDryRun: false, ...request });
  return orders;
}

const node = (spec: object, providerID = `revoada://${id}`): KubeObject => ({
  metadata: { name: "n1" },
  spec: { providerID, ...spec },
});

test("cordoning, uncordoning and deleting a node goes through the formation", async () => {
  const open = node({});
  const closed = node({ unschedulable: true });
  expect(await ordersFor({ previous: open, object: closed })).toEqual(["cordon n1"]);
  expect(await ordersFor({ previous: closed, object: open })).toEqual(["restore n1"]);
  expect(await ordersFor({ operation: "DELETE", previous: open })).toEqual(["remove n1"]);
});

test("deleting a node that does not answer warns of its pods", async () => {
  const orders = await ordersFor({ operation: "DELETE", previous: node({}) }, false);
  expect(orders).toEqual(["remove n1", expect.stringContaining("may still run pods")]);
});

test("deleting a node that held the keys says what to rotate", async () => {
  expect(await ordersFor({ operation: "DELETE", previous: node({}) }, true, "rotate")).toEqual(["remove n1", "rotate"]);
});

test("a node with the only copy of a claim is not deleted", async () => {
  const volume = (values: readonly string[], phase = "Bound") => ({
    metadata: { name: "volume" },
    spec: {
      local: { path: "/data" },
      claimRef: { namespace: "shop", name: "data" },
      nodeAffinity: {
        required: {
          nodeSelectorTerms: [{ matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values }] }],
        },
      },
    },
    status: { phase },
  });
  const remove = (...volumes: object[]) =>
    ordersFor({ operation: "DELETE", previous: node({}) }, true, undefined, volumes);
  await expect(remove(volume(["n1"]))).rejects.toThrow(/only copy of shop\/data.*revoada node remove n1/);
  expect(await remove(volume(["n2"]), volume(["n1", "n2"]), volume(["n1"], "Available"))).toEqual(["remove n1"]);
});

test("other changes, dry runs and non-member nodes leave the formation alone", async () => {
  const closed = node({ unschedulable: true });
  expect(await ordersFor({ previous: closed, object: closed })).toEqual([]);
  expect(await ordersFor({ previous: node({}), object: closed, isDryRun: true })).toEqual(["check cordon"]);
  expect(await ordersFor({ operation: "DELETE", previous: node({}, "revoada://ff") })).toEqual([]);
  expect(await ordersFor({ operation: "DELETE", previous: node({}, "") })).toEqual([]);
});
