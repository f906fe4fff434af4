import type { ControlServerOptions } from "@revoada/face-pure-raft";
import { AuditedCall, type Facts, type Recorder, type Rule } from "./call.ts";
import { agentFacts, at, faceRules, leaseRules, named, refName, words } from "./facts.ts";

/** For the native face, and for the commands of operators. */
export type Recorders = Readonly<Record<"face" | "control", Recorder>>;

/** For a method that takes its verb as a parameter. */
function verbOf(prefix: string, rest: (parameters: unknown) => Facts): (parameters: unknown) => Facts {
  return (parameters) => ({ ...rest(parameters), verb: words([prefix, at(parameters, "verb")], ".") ?? prefix });
}

function withInput(rule: Rule, field: string): Rule {
  return { ...rule, input: (parameters) => rule.input?.(at(parameters, field)) ?? {} };
}

/** A method without a rule is recorded by its name alone. */
const rules = new Map<string, Rule>(
  Object.entries<Rule>({
    "face.apply": faceRules.apply,
    "face.get": withInput(faceRules.get, "ref"),
    "face.list": withInput(faceRules.list, "selector"),
    "face.delete": withInput(faceRules.delete, "ref"),
    "face.watch": withInput(faceRules.watch, "selector"),
    "face.restore": faceRules.restore,
    "face.lease.grant": leaseRules.grant,
    "face.lease.revoke": withInput(leaseRules.revoke, "lease"),
    "face.lease.timeToLive": withInput(leaseRules.timeToLive, "lease"),
    "face.lease.resources": withInput(leaseRules.resources, "lease"),
    "token.create": { input: named("role") },
    "token.revoke": { result: named("revoked") },
    kubeconfig: { input: named("user", "groups") },
    "ui.link": { input: named("user", "groups") },
    "credential.create": { input: named("user", "groups") },
    "credential.sign": { input: named("user", "groups") },
    "credential.revoke": { input: named("user", "ids") },
    "credential.rotate": { input: named("key") },
    "node.remove": { input: named("node") },
    "node.removeGone": { input: named("name", "id") },
    "node.restrict": { input: named("nodes") },
    "formation.propose": { input: verbOf("formation", named("node", "role")) },
    "formation.switch": { input: named("topology") },
    "chain.archive": { input: named("to") },
    "chain.approve": { input: named("operator") },
    "operator.order": { input: verbOf("operator", named("key")) },
    "key.rotate": { result: named("to") },
    "networkPolicy.set": { input: named("mode") },
    "volume.move": { input: (order) => ({ resource: words([refName(at(order, "claim")), at(order, "to")]) }) },
    "pod.open": { input: (order) => agentFacts(at(order, "call")), opens: "item" },
    "content.call": { input: verbOf("content", named("blob", "name", "access")) },
    "content.stream": { input: verbOf("content", named("blob", "name")) },
    backup: {
      input: verbOf("backup", (call) => named("id", "ids", "namespace", "claim")(at(call, "order"))),
      result: (last) => named("id")(at(last, "result")),
    },
  }),
);

/** Probes, and the parts of calls that have a record already. */
const unrecorded = new Set(["status", "health", "formation", "formation.progress", "pod.send", "face.lease.keepAlive"]);
const facePrefix = "face.";

export function auditControl({ face, control }: Recorders): NonNullable<ControlServerOptions["onCall"]> {
  return (method, parameters) => {
    if (unrecorded.has(method) || (method === "content.call" && at(parameters, "verb") === "write")) return undefined;
    const rule = rules.get(method) ?? {};
    return method.startsWith(facePrefix)
      ? new AuditedCall(face, method.slice(facePrefix.length), rule, [parameters])
      : new AuditedCall(control, method, rule, [parameters]);
  };
}
