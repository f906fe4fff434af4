import { field, list, text } from "./fields.ts";

const annotation = "revoada.dev/dns-scopes";
const sharedLabelPrefix = "shared-network.compose.revoada.dev/";
/** Scopes cannot take over the names of other Services. */
const namePattern = /^(?=.{1,253}$)(?!(.*\.)?cluster\.local$)[\w-]{1,63}(\.[\w-]{1,63})*$/;

/** Names of a Service that only the pods with a label see. */
export interface NameScope {
  readonly label: string;
  readonly value: string;
  /** True if pods of other namespaces see them too. */
  readonly isShared: boolean;
  /** Empty for a link. */
  readonly network: string;
  /** In lower case. */
  readonly names: readonly string[];
}

function parseList(json: string): readonly unknown[] {
  try {
    return list(JSON.parse(json));
  } catch {
    // Like the other malformed parts of a Service, it is skipped.
    return [];
  }
}

function scopeOf(entry: unknown): NameScope {
  const [label = "", value = ""] = text(entry, "pods").split("=");
  const network = text(entry, "network").toLowerCase();
  const names = list(entry, "names")
    .filter((name) => typeof name === "string")
    .flatMap((name) => (network === "" ? [name] : [name, `${name}.${network}`]))
    .map((name) => name.toLowerCase())
    .filter((name) => namePattern.test(name));
  return { label, value, isShared: label.startsWith(sharedLabelPrefix), network, names };
}

/** The scopes of a stored Service, and the labels of its own pods. Nothing for a Service without the annotation. */
export function readScopes(service: unknown): {
  readonly scopes?: readonly NameScope[];
  readonly selector?: Readonly<Record<string, unknown>>;
} {
  const json = text(service, "metadata", "annotations", annotation);
  if (json === "") return {};
  const selector = field(service, "spec", "selector");
  return { scopes: parseList(json).map(scopeOf), selector: selector instanceof Object ? { ...selector } : {} };
}
