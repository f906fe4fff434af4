import { fail } from "../errors.ts";
import { matchesGlob } from "../job/spec.ts";
import { digest } from "../names.ts";
import { taskVariablePaths } from "../scheduler/pods.ts";
import type { AclPolicy, AclToken, Variable } from "../state/records.ts";
import type { State } from "../state/state.ts";
import { onlyRow } from "../state/tables.ts";
import { parseRules, type Rule } from "./policy.ts";

const parsed = new WeakMap<AclPolicy, readonly Rule[]>();

function rulesOf(policy: AclPolicy): readonly Rule[] {
  const rules = parsed.get(policy) ?? parseRules(policy.Rules);
  parsed.set(policy, rules);
  return rules;
}

/** An exact name beats every pattern, and a pattern with more literal characters beats one with fewer. */
function specificity({ pattern, path = "" }: Rule): number {
  const whole = pattern + path;
  return whole.includes("*") ? whole.replaceAll("*", "").length : Infinity;
}

export function denied(): never {
  return fail(403, "Permission denied");
}

/** What a caller may do. */
export class Rights {
  /** Undefined without a token, or if access control is off. */
  readonly token: AclToken | undefined;
  readonly isManagement: boolean;
  readonly policies: readonly AclPolicy[];

  constructor(policies: readonly AclPolicy[] | "management", token?: AclToken) {
    this.token = token;
    this.isManagement = policies === "management";
    this.policies = policies === "management" ? [] : policies;
  }

  /** Only the most specific matching rules count, and among them `deny` wins. `any` asks for any capability. */
  may(capability: string, type: Rule["type"], name = "", path = ""): boolean {
    if (this.isManagement) return true;
    const matching = this.policies
      .flatMap(rulesOf)
      .filter((rule) => rule.type === type && matchesGlob(rule.pattern, name) && matchesGlob(rule.path ?? "", path));
    const best = Math.max(...matching.map(specificity));
    const granted = matching.filter((rule) => specificity(rule) === best).flatMap(({ capabilities }) => capabilities);
    return !granted.includes("deny") && (capability === "any" ? granted.length > 0 : granted.includes(capability));
  }

  /** True if a rule of this type grants anything, or the capability, whatever its name. This needs nothing from a request's body. */
  mayAnywhere(type?: Rule["type"], capability?: string): boolean {
    const grants = ({ capabilities }: Rule): boolean =>
      capabilities.some((one) => (capability === undefined ? one !== "deny" : one === capability));
    return (
      this.isManagement ||
      this.policies.flatMap(rulesOf).some((rule) => rule.type === (type ?? rule.type) && grants(rule))
    );
  }

  require(...asked: Parameters<Rights["may"]>): void {
    if (!this.may(...asked)) denied();
  }

  requireManagement(): void {
    if (!this.isManagement) denied();
  }

  /** Requires at least one of the capabilities in a namespace. */
  requireIn(namespace: string, ...capabilities: readonly string[]): void {
    if (!capabilities.some((capability) => this.may(capability, "namespace", namespace))) denied();
  }
}

export const unrestricted: Rights = new Rights("management");

/** The rights of a token's secret. Without one, those of the policy named `anonymous`. */
export function authenticate(state: State, secret: string, nowMs: number): Rights {
  const named = (names: readonly string[]): readonly AclPolicy[] =>
    [...new Set(names)].flatMap((name) => state.get("policies", name) ?? []);
  if (secret === "") return new Rights(named(["anonymous"]));
  const token = state.by("tokens", "secret", digest(secret))[0] ?? fail(403, "ACL token not found");
  if (token.ExpirationTime !== null && Date.parse(token.ExpirationTime) <= nowMs) fail(403, "ACL token expired");
  const ofRoles = token.Roles.flatMap(({ ID }) => state.get("roles", ID)?.Policies ?? []).map(({ Name }) => Name);
  return new Rights(token.Type === "management" ? "management" : named([...token.Policies, ...ofRoles]), token);
}

/**
 * Selects the variables that a task's templates may read: those under its own `nomad/jobs` paths and those of policies
 * attached to it. Until access control is bootstrapped, all variables of its namespace.
 */
export function taskMayRead(state: State, task: NonNullable<AclPolicy["JobACL"]>): (variable: Variable) => boolean {
  const isOpen = state.get("bootstrap", onlyRow) === undefined;
  const paths = taskVariablePaths(task.JobID, task.Group, task.Task);
  const rights = new Rights(
    state
      .all("policies")
      .filter(
        ({ JobACL: to }) =>
          to?.Namespace === task.Namespace &&
          to.JobID === task.JobID &&
          ["", task.Group].includes(to.Group) &&
          ["", task.Task].includes(to.Task),
      ),
  );
  return ({ Namespace, Path }) =>
    Namespace === task.Namespace &&
    (isOpen || paths.includes(Path) || rights.may("read", "variables", Namespace, Path));
}
