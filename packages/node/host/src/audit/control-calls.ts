import type { ControlServerOptions } from "@revoada/control";
import type { MethodAudit } from "@revoada/fabric";
import { fieldOf, joinWords } from "@revoada/utils";
import { AuditedCall, type Facts, type Recorder, type Rule } from "./call.ts";
import { faceRules, leaseRules } from "./facts.ts";

/** For the native face, and for the commands of operators. */
export type Recorders = Readonly<Record<"face" | "control", Recorder>>;

function withInput(rule: Rule, field: string): Rule {
  return { ...rule, input: (parameters) => rule.input?.(fieldOf(parameters, field)) ?? {} };
}

/** The rules that calls of a face have everywhere, for parameters as the socket packs them. A verb without one is recorded by its name alone. */
const verbRules = new Map<string, Rule>(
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
  }),
);

/** It is part of a grant, which has a record already. */
const keepAlive = "face.lease.keepAlive";
const facePrefix = "face.";

/** A service's rule is a stranger's code. If it throws, the call is still recorded. */
function guarded<Result>(read: ((value: unknown) => Result) | undefined, value: unknown): Result | undefined {
  try {
    return read?.(value);
  } catch {
    return undefined;
  }
}

function ruleOf({ input, result, isEndless }: MethodAudit = {}): Rule {
  const pick = (read: MethodAudit["input"], value: unknown): Facts => {
    const facts = guarded(read, value);
    const count = (given: unknown): number | undefined => (typeof given === "number" ? given : undefined);
    const verb = joinWords([facts?.verb]);
    return {
      ...(verb === undefined ? {} : { verb }),
      resource: joinWords([facts?.resource]),
      revision: count(facts?.revision),
      bytes: count(facts?.bytes),
    };
  };
  return {
    input: (parameters) => pick(input, parameters),
    result: (answer) => pick(result, answer),
    ...(isEndless === true ? { opens: "item" } : {}),
  };
}

/** `auditOf` gives the rule that a method was defined with. */
export function auditControl(
  { face, control }: Recorders,
  auditOf: (method: string) => MethodAudit | undefined,
): NonNullable<ControlServerOptions["onCall"]> {
  return (method, parameters) => {
    if (method === keepAlive) return undefined;
    if (method.startsWith(facePrefix))
      return new AuditedCall(face, method.slice(facePrefix.length), verbRules.get(method) ?? {}, [parameters]);
    const declared = auditOf(method);
    if (guarded(declared?.skips, parameters) === true) return undefined;
    return new AuditedCall(control, method, ruleOf(declared), [parameters]);
  };
}
