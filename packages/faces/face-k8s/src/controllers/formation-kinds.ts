import type { KubeObject } from "../api/object.ts";
import { definition, fields, text, whole } from "./builtin-definition.ts";

/** Revoada's own API group. */
const place = { group: "revoada.dev", scope: "Cluster" } as const;

/** One block of the chain. */
const tip = fields({ height: whole("The block's height."), hash: text("Its BLAKE3 hash, as hexadecimal digits.") });

const formation = definition(
  { ...place, kind: "Formation", plural: "formations", shortNames: ["fm"] },
  [
    { name: "Generation", type: "integer", jsonPath: ".status.generation" },
    { name: "Members", type: "integer", jsonPath: ".status.members" },
    { name: "Masters", type: "integer", jsonPath: ".status.masters" },
    { name: "Voters", type: "integer", jsonPath: ".status.voters" },
    { name: "Head", type: "integer", jsonPath: ".status.head.height" },
    { name: "Sealed", type: "integer", jsonPath: ".status.sealed.height" },
    { name: "Age", type: "date", jsonPath: ".metadata.creationTimestamp" },
  ],
  {
    description: "The members of the cluster and their roles. Maintained by the cluster.",
    spec: fields({ cluster: text("The id of the cluster: the hash of its first block.") }),
    status: fields({
      generation: whole("Increases by one with each transition."),
      members: whole("Nodes that belong to the cluster."),
      masters: whole("Nodes that hold control duties."),
      voters: whole("Nodes that vote."),
      head: { ...tip, description: "The last block of the chain." },
      sealed: { ...tip, description: "The last block that is sealed by the voters." },
      nodes: {
        type: "array",
        description: "One entry for each member.",
        items: fields({
          name: text("The name of its Node."),
          id: text("Its public key."),
          state: text("The lifecycle state, such as active or failed."),
          role: text("The role, such as master or worker."),
          replica: text("The replica type: voter, learner or none."),
        }),
      },
    }),
  },
);

const roleShift = definition(
  { ...place, kind: "RoleShift", plural: "roleshifts", shortNames: ["shift", "shifts"] },
  [
    { name: "Verb", type: "string", jsonPath: ".spec.verb" },
    { name: "Node", type: "string", jsonPath: ".spec.node" },
    { name: "Role", type: "string", jsonPath: ".spec.role" },
    { name: "Replica", type: "string", jsonPath: ".spec.replica" },
    { name: "Sealed", type: "string", jsonPath: ".status.sealed" },
    { name: "Reason", type: "string", jsonPath: ".spec.reason" },
    { name: "Hash", type: "string", jsonPath: ".status.hash", priority: 1 },
    { name: "Age", type: "date", jsonPath: ".metadata.creationTimestamp" },
  ],
  {
    description: "One transition of a node, attested by a block of the chain. Maintained by the cluster.",
    spec: fields({
      height: whole("The height of its block."),
      verb: text("What happened, such as promote or evict."),
      node: text("The node's name, or its short id if it has left."),
      nodeId: text("The public key of the node."),
      role: text("The new role."),
      replica: text("The new replica type."),
      reason: text("Why it was decided."),
      proposer: text("The public key of the node that proposed it."),
    }),
    status: fields({
      hash: text("The hash of the block, as hexadecimal digits."),
      sealed: { type: "boolean", description: "True once the voters have sealed the block." },
    }),
  },
);

/** Definitions of the formation and of its shifts. Their objects are written by a master. */
export const formationKinds: readonly KubeObject[] = [formation, roleShift];
