import type { Catalog, Face } from "@revoada/fabric";
import type { ClusterOperations } from "@revoada/formation";
import { auditFields, fieldOf, joinWords } from "@revoada/utils";
import type { CoreNode } from "../node-process.ts";
import type { Recorder, Rule } from "./call.ts";
import type { Recorders } from "./control-calls.ts";
import { faceRules, keyRules, leaseRules, ofName } from "./facts.ts";
import { audited, auditedMethods, overlay } from "./intercept.ts";

const createToken: Rule = { verb: "token.create", input: auditFields("limitedTo") };

/** The verbs are those of the control socket. */
const orderRules: Partial<Record<keyof ClusterOperations, Rule>> = {
  createToken,
  tokens: { verb: "token.list" },
  revokeToken: { verb: "token.revoke", input: ofName },
  remove: { verb: "node.remove", input: ofName },
  nameSuccessor: { verb: "key.rotate", input: ofName },
  leave: {},
  handOver: {},
  shift: {
    input: (order) => ({
      ...auditFields("node", "role")(order),
      verb: `formation.${joinWords([fieldOf(order, "verb")])}`,
    }),
  },
  switchTo: {
    verb: "formation.switch",
    input: (wanted, options) =>
      auditFields("name")({ name: fieldOf(fieldOf(wanted, "topology"), "name"), dryRun: fieldOf(options, "dryRun") }),
  },
  approve: { verb: "chain.approve", input: (_, approval) => auditFields("operator")(approval) },
  orderKey: { input: (verb, key) => ({ ...ofName(key), verb: `operator.${joinWords([verb])}` }) },
  cosign: { verb: "chain.cosign" },
  archive: { verb: "chain.archive", input: auditFields() },
};

const nodeRules: Partial<Record<keyof CoreNode, Rule>> = {
  leave: {},
  rotateKey: { verb: "key.rotate", result: ofName },
  kubeconfig: { input: auditFields("user", "groups") },
  joinToken: createToken,
  searchAudit: { verb: "audit.show" },
};

/** The node as a library user gets it. The node's own parts use the original, so that their calls are not taken for the user's. */
export function auditedHandle(node: CoreNode, { face, control }: Recorders): CoreNode {
  const { cluster } = node;
  const ofFace = (): Recorder => face;
  const ofControl = (): Recorder => control;
  const views = new WeakMap<object, object>();
  const viewOf = <Store extends Face | Catalog>(store: Store, rules: object): Store => {
    if (!views.has(store)) {
      const leases = audited<object>(store.leases, leaseRules, ofFace);
      views.set(store, overlay(store, { ...auditedMethods(store, rules, ofFace), leases }));
    }
    return views.get(store) as Store;
  };
  return overlay(node, {
    ...auditedMethods(node, nodeRules, ofControl),
    cluster: overlay(cluster, {
      ...auditedMethods(cluster, faceRules, ofFace),
      ...auditedMethods(cluster, orderRules, ofControl),
      face: () => viewOf(cluster.face(), faceRules),
      catalog: () => viewOf(cluster.catalog(), { ...keyRules, snapshot: {}, restore: faceRules.restore, compact: {} }),
    }),
  });
}
