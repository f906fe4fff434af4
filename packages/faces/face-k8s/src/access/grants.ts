import type { FaceUser } from "@revoada/fabric";
import { spend } from "@revoada/format";
import type { PolicyRule } from "@revoada/workload/internal/controller";
import { maxListed } from "../api/status.ts";

/** Expands a rule into one rule per verb and resource or path. */
function* parts(rule: PolicyRule): Generator<PolicyRule, void, undefined> {
  const { verbs, apiGroups = [], resources = [], resourceNames = [], nonResourceURLs = [] } = rule;
  for (const verb of verbs) {
    spend(apiGroups.length);
    for (const url of nonResourceURLs) yield { verbs: [verb], nonResourceURLs: [url] };
    for (const group of apiGroups)
      for (const resource of resources) {
        const part = { verbs: [verb], apiGroups: [group], resources: [resource] };
        if (resourceNames.length === 0) yield part;
        for (const name of resourceNames) yield { ...part, resourceNames: [name] };
      }
  }
}

const hasAny = (own: readonly string[] | undefined, wanted: string): boolean =>
  (own ?? []).some((one) => one === "*" || one === wanted);

function coversResource(own: readonly string[] | undefined, wanted: string): boolean {
  const slash = wanted.indexOf("/");
  return hasAny(own, wanted) || (slash >= 0 && (own ?? []).includes(`*${wanted.slice(slash)}`));
}

function coversPath(own: readonly string[] | undefined, wanted: string): boolean {
  return (own ?? []).some((one) => one === wanted || (one.endsWith("*") && wanted.startsWith(one.slice(0, -1))));
}

function covers(own: PolicyRule, part: PolicyRule): boolean {
  const [verb = ""] = part.verbs;
  spend(1 + own.verbs.length / 8);
  if (!hasAny(own.verbs, verb)) return false;
  const [url] = part.nonResourceURLs ?? [];
  if (url !== undefined) return coversPath(own.nonResourceURLs, url);
  const [group = ""] = part.apiGroups ?? [];
  const [resource = ""] = part.resources ?? [];
  const [name] = part.resourceNames ?? [];
  const names = own.resourceNames ?? [];
  spend((names.length + (own.apiGroups?.length ?? 0) + (own.resources?.length ?? 0)) / 8);
  const hasName = names.length === 0 || (name !== undefined && names.includes(name));
  return hasAny(own.apiGroups, group) && coversResource(own.resources, resource) && hasName;
}

/** The permissions in `wanted` that `own` does not cover, grouped by resource, as far as an answer lists them. */
export function missingRules(own: readonly PolicyRule[], wanted: readonly PolicyRule[]): readonly PolicyRule[] {
  const missing = new Map<string, PolicyRule>();
  for (const part of wanted.values().flatMap(parts)) {
    spend(10);
    if (own.some((rule) => covers(rule, part))) continue;
    const key = JSON.stringify({ ...part, verbs: undefined });
    const known = missing.get(key);
    if (known === undefined && missing.size === maxListed) break;
    spend(key.length + 4 * (known?.verbs.length ?? 0));
    missing.set(key, known === undefined ? part : { ...known, verbs: [...new Set([...known.verbs, ...part.verbs])] });
  }
  return [...missing.values()];
}

const quoted = (texts: readonly string[]): string => `[${texts.map((text) => JSON.stringify(text)).join(" ")}]`;

/** A rule as Kubernetes' messages show it. */
function describeRule({ verbs, apiGroups, resources, resourceNames, nonResourceURLs }: PolicyRule): string {
  const fields = Object.entries({
    APIGroups: apiGroups,
    Resources: resources,
    NonResourceURLs: nonResourceURLs,
    ResourceNames: resourceNames,
    Verbs: verbs,
  });
  return `{${fields.flatMap(([name, texts]) => ((texts ?? []).length === 0 ? [] : `${name}:${quoted(texts ?? [])}`)).join(", ")}}`;
}

/** Kubernetes' message for a privilege escalation. */
export function describeGrant(user: FaceUser, missing: readonly PolicyRule[]): string {
  const who = `user ${JSON.stringify(user.name)} (groups=${quoted(user.groups)})`;
  const what = missing.map(describeRule).toSorted().join("\n");
  return `${who} is attempting to grant RBAC permissions not currently held:\n${what}`;
}
