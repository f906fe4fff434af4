import { InvalidValueError } from "@revoada/fabric";
import { type FieldReader, isRecord } from "@revoada/utils";
import { tokenIssuer } from "@revoada/workload/internal/controller";

/** Which ID tokens are accepted, and how they name a user. */
export interface OidcSettings {
  readonly issuerUrl: string;
  readonly clientId: string;
  readonly usernameClaim: string;
  /** With kube-apiserver's default applied. */
  readonly usernamePrefix: string;
  readonly groupsClaim: string | undefined;
  readonly groupsPrefix: string;
  readonly requiredClaims: ReadonlyMap<string, string>;
  readonly algorithms: readonly string[];
  readonly caFile: string | undefined;
}

/** Only asymmetric ones: with a shared secret, every client of the provider could sign. */
const knownAlgorithms = ["RS256", "RS384", "RS512", "ES256", "ES384", "ES512", "PS256", "PS384", "PS512"];

function parseText(value: unknown, path: string): string {
  if (typeof value === "string" && value !== "") return value;
  throw new InvalidValueError(path, value, typeof value === "number" ? "a text; put it in quotes" : "a text");
}

/** Manifests for kube-apiserver often have an empty prefix, which means its default. */
function parsePrefix(value: unknown, path: string): string {
  return value === "" ? "" : parseText(value, path);
}

function parseIssuer(value: unknown, path: string): string {
  const url = typeof value === "string" && !/[?#\s]/.test(value) ? URL.parse(value) : null;
  if (url?.protocol !== "https:" || url.username !== "" || url.password !== "")
    throw new InvalidValueError(path, value, "an https URL without credentials, query or fragment");
  if (value === tokenIssuer) throw new InvalidValueError(path, value, "another issuer than the cluster's own");
  return value as string;
}

/** Settings from a `--face` flag are strings. */
function listOf(value: unknown): readonly unknown[] {
  if (typeof value === "string") return value.split(",").map((item) => item.trim());
  return Array.isArray(value) ? value : [value];
}

function parseAlgorithms(value: unknown, path: string): readonly string[] {
  const names = listOf(value);
  if (names.length > 0 && names.every((name) => knownAlgorithms.includes(name as string))) return names as string[];
  throw new InvalidValueError(path, value, `some of ${knownAlgorithms.join(", ")}`);
}

function parseRequiredClaims(value: unknown, path: string): ReadonlyMap<string, string> {
  if (isRecord(value))
    return new Map(Object.entries(value).map(([name, wanted]) => [name, parseText(wanted, `${path}.${name}`)]));
  const pairs = listOf(value).map((item): [string, string] => {
    const [, name, wanted] = (typeof item === "string" && /^([^=]+)=(.*)$/.exec(item)) || [];
    if (name === undefined || wanted === undefined) throw new InvalidValueError(path, item, "claim=value, or a map");
    return [name, wanted];
  });
  return new Map(pairs);
}

/** Other claims than an email address are unique only within their issuer. */
function usernamePrefixOf(given: string, claim: string, issuerUrl: string): string {
  if (given === "-") return "";
  return given === "" && claim !== "email" ? `${issuerUrl}#` : given;
}

/** Reads the settings that stand for kube-apiserver's `--oidc-*` flags. Undefined if there are none. Throws `FABRIC_INVALID_VALUE`. */
export function parseOidcSettings(fields: FieldReader): OidcSettings | undefined {
  const given = {
    issuerUrl: fields.optional("oidcIssuerUrl", parseIssuer),
    clientId: fields.optional("oidcClientId", parseText),
    usernameClaim: fields.optional("oidcUsernameClaim", parseText),
    usernamePrefix: fields.optional("oidcUsernamePrefix", parsePrefix),
    groupsClaim: fields.optional("oidcGroupsClaim", parseText),
    groupsPrefix: fields.optional("oidcGroupsPrefix", parsePrefix),
    requiredClaims: fields.optional("oidcRequiredClaims", parseRequiredClaims),
    algorithms: fields.optional("oidcSigningAlgs", parseAlgorithms),
    caFile: fields.optional("oidcCaFile", parseText),
  };
  if (Object.values(given).every((value) => value === undefined)) return undefined;
  const { issuerUrl, clientId, usernameClaim = "sub", groupsClaim, groupsPrefix = "" } = given;
  if (issuerUrl === undefined)
    throw new InvalidValueError(fields.at("oidcIssuerUrl"), undefined, "a URL, which the other oidc settings need");
  if (clientId === undefined)
    throw new InvalidValueError(fields.at("oidcClientId"), undefined, "the client id that tokens are issued for");
  if (groupsClaim === undefined && groupsPrefix !== "")
    throw new InvalidValueError(fields.at("oidcGroupsClaim"), undefined, "a claim, which oidcGroupsPrefix needs");
  return {
    issuerUrl,
    clientId,
    usernameClaim,
    usernamePrefix: usernamePrefixOf(given.usernamePrefix ?? "", usernameClaim, issuerUrl),
    groupsClaim,
    groupsPrefix,
    requiredClaims: given.requiredClaims ?? new Map(),
    algorithms: given.algorithms ?? ["RS256"],
    caFile: given.caFile,
  };
}
