// The rules of an ACL policy, in HCL or JSON.
import { hclToJson } from "@revoada/format/hcl";
import { blocks, type Fields, map, own, struct, text, texts } from "../decode.ts";
import { quote } from "../errors.ts";

/** The parts of the API that are granted as a whole, with `read` or `write`. */
export type Area = "node" | "agent" | "operator" | "plugin" | "quota";
/** The resources that are granted by name. */
export type Named = "namespace" | "node_pool" | "host_volume";

/** Capabilities on the resources of one type whose names match `pattern`. For variables, `path` must match too. */
export interface Rule {
  readonly type: Area | Named | "variables";
  readonly pattern: string;
  readonly path?: string;
  readonly capabilities: readonly string[];
}

const scale = ["list-scaling-policies", "read-scaling-policy", "read-job-scaling"];
const read = [...scale, "list-jobs", "parse-job", "read-job", "csi-list-volume", "csi-read-volume"];
const write = [
  ...read,
  "scale-job",
  "submit-job",
  "dispatch-job",
  "read-logs",
  "read-fs",
  "alloc-exec",
  "alloc-lifecycle",
  "csi-mount-volume",
  "csi-write-volume",
  "submit-recommendation",
];
const deny = ["deny"];

/** The capabilities that each value of `policy` stands for. */
const levels: Readonly<Record<Named | "area" | "variables", Fields<readonly string[]>>> = {
  namespace: { deny, read, write, scale: [...scale, "scale-job"] },
  node_pool: { deny, read: ["read"], write: ["read", "write", "delete"] },
  host_volume: { deny, read: ["mount-readonly"], write: ["mount-readonly", "mount-readwrite"] },
  variables: { deny, read: ["list", "read"], write: ["list", "read", "write", "destroy"] },
  area: { deny, list: ["list"], read: ["list", "read"], write: ["list", "read", "write"] },
};
const explicitOnly = ["alloc-node-exec", "csi-register-plugin", "sentinel-override"];

const grantFields = { policy: text, capabilities: texts };
const grants = blocks(struct(grantFields));
const namespaceGrants = map(blocks(struct({ ...grantFields, variables: blocks(struct({ path: map(grants) })) })));
const document = struct({
  // A block without a label is about the default namespace.
  namespace: (value, path) => namespaceGrants(Array.isArray(value) ? { default: value } : value, path),
  node_pool: map(grants),
  host_volume: map(grants),
  node: grants,
  agent: grants,
  operator: grants,
  plugin: grants,
  quota: grants,
});

function capabilitiesOf(
  type: Rule["type"],
  { policy, capabilities }: ReturnType<typeof grants>[number],
): readonly string[] {
  const known = own<Fields<readonly string[]>>(levels, type) ?? levels.area;
  const implied = policy === "" ? [] : own(known, policy);
  if (implied === undefined) throw new Error(`Invalid ${type} policy: ${quote(policy)}`);
  const unknown = capabilities.find((name) => ![...Object.values(known).flat(), ...explicitOnly].includes(name));
  if (unknown !== undefined) throw new Error(`Invalid ${type} capability '${unknown}'`);
  return [...implied, ...capabilities, ...(capabilities.includes("read") ? ["list"] : [])];
}

/** Throws for rules that are malformed or grant nothing. */
export function parseRules(source: string): readonly Rule[] {
  const policy = document(
    source.trimStart().startsWith("{") ? JSON.parse(source) : hclToJson(source, "policy.hcl"),
    "rules",
  );
  const rulesOf = (type: Rule["type"], byName: Fields<ReturnType<typeof grants>>): Rule[] =>
    Object.entries(byName).flatMap(([pattern, all]) =>
      all.map((grant) => ({ type, pattern, capabilities: capabilitiesOf(type, grant) })),
    );
  const variables = Object.entries(policy.namespace).flatMap(([pattern, all]) =>
    all.flatMap((grant): Rule[] => {
      const implied = own(levels.variables, grant.policy);
      const explicit = grant.variables
        .flatMap(({ path }) => rulesOf("variables", path))
        .map((rule) => ({ ...rule, pattern, path: rule.pattern }));
      return implied === undefined
        ? explicit
        : [{ type: "variables", pattern, path: "*", capabilities: implied }, ...explicit];
    }),
  );
  const rules = [
    ...(["namespace", "node_pool", "host_volume"] as const).flatMap((type) => rulesOf(type, policy[type])),
    ...(["node", "agent", "operator", "plugin", "quota"] as const).flatMap((type) =>
      rulesOf(type, { "": policy[type] }),
    ),
    ...variables,
  ];
  if (rules.length === 0) throw new Error("Invalid policy: it has no rules");
  return rules;
}
