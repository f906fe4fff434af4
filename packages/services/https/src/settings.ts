/** The parameters of `revoada https enable`. */
import { X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { formatAddress, messageOf, parseAddress } from "@revoada/utils";
import { isDnsName, normalizeHost } from "./core/hosts.ts";
import { HttpsError } from "./errors.ts";
import type { HttpsOrder } from "./methods.ts";

const production = "https://acme-v02.api.letsencrypt.org/directory";
const staging = "https://acme-staging-v02.api.letsencrypt.org/directory";
const defaultChallengePort = 10_054;
/** Flags of lego that the service sets itself. */
const reservedVariable =
  /^LEGO_(SERVER|EMAIL|PATH|DOMAINS|DNS|HTTP|TLS|CSR|CONFIG|ACCOUNT_ID|CERT_NAME|CA_CERTIFICATES|LOG_\w+)$/;

/** Holds no secret. */
export interface Settings {
  /** The URL of the ACME directory. */
  readonly server: string;
  readonly email: string;
  /** PEM, trusted for the connection to the server. */
  readonly ca?: string | undefined;
  /** A provider of lego. Without one, the challenge is HTTP-01. */
  readonly dns?: string | undefined;
  readonly skipsPropagationCheck: boolean;
  readonly resolvers: readonly string[];
  readonly domains: readonly string[];
  readonly challengePort: number;
}

/** lego's environment, with the credentials of the DNS provider. */
export type Variables = Readonly<Record<string, string>>;

export function challengeOf({ dns }: Settings): "http-01" | "dns-01" {
  return dns === undefined ? "http-01" : "dns-01";
}

function refuse(message: string): never {
  throw new HttpsError("HTTPS_INVALID", message);
}

function parseServer(value: string): string {
  if (value === "staging") return staging;
  const url = URL.parse(value);
  if (url?.protocol === "https:" && url.username === "" && url.password === "") return url.href;
  return refuse("--server must be staging, or the https:// URL of an ACME directory without a password");
}

function parseEmail(value: string | undefined): string {
  if (value === undefined) refuse("--email is required: the authority ties the account to it");
  // lego names a folder and a file after it.
  if (/^\w[\w.+'=-]{0,63}@[\w.-]{1,180}$/.test(value)) return value;
  return refuse(`--email: ${JSON.stringify(value)} is not a mail address`);
}

/** Keeps only the certificates, in case the file has a key too. */
function parseCa(value: string): string {
  const blocks = value.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g);
  if (blocks === null) refuse("--ca-file holds no certificate in PEM format");
  try {
    return blocks.map((block) => new X509Certificate(block).toString()).join("");
  } catch (error) {
    return refuse(`--ca-file holds a damaged certificate: ${messageOf(error)}`);
  }
}

function parseProvider(value: string): string {
  if (value === "manual") refuse("--dns manual cannot renew unattended; use a provider, or exec with a script");
  if (/^[a-z\d][a-z\d-]{0,62}$/.test(value)) return value;
  return refuse(`--dns: ${JSON.stringify(value)} is not a provider. To list them, run: lego dnshelp`);
}

function parseResolver(value: string): string {
  const { host, port } = parseAddress(value) ?? { host: value, port: 53 };
  if (isIP(host) !== 0 && port > 0) return formatAddress(host, port);
  return refuse(`--resolver: ${JSON.stringify(value)} is not IP or IP:PORT`);
}

function parseDomain(value: string): string {
  const domain = normalizeHost(value);
  return isDnsName(domain) ? domain : refuse(`--domain: ${JSON.stringify(value)} is not a name such as example.org`);
}

function parsePort(value: number): number {
  if (Number.isInteger(value) && value >= 1 && value <= 65_535) return value;
  return refuse(`--challenge-port: ${JSON.stringify(value)} is not from 1 to 65535`);
}

/** Its messages quote no value. */
function parseVariables(value: Variables): Variables {
  for (const [name, text] of Object.entries(value)) {
    if (!/^\w+$/.test(name) || text.includes("\0")) refuse("a variable is not NAME=TEXT");
    if (reservedVariable.test(name)) refuse(`--variables-file cannot set ${name}. See: revoada https enable --help`);
  }
  const { LEGO_EAB_KID: id, LEGO_EAB_HMAC: key } = value;
  if ((id === undefined) !== (key === undefined)) refuse("set both LEGO_EAB_KID and LEGO_EAB_HMAC");
  return value;
}

export function parseSettings(order: HttpsOrder): { readonly settings: Settings; readonly variables: Variables } {
  const { server = production, ca, dns, challengePort: port, acceptsTerms } = order;
  const settings: Settings = {
    server: parseServer(server),
    email: parseEmail(order.email),
    ca: ca === undefined ? undefined : parseCa(ca),
    dns: dns === undefined ? undefined : parseProvider(dns),
    skipsPropagationCheck: order.skipsPropagationCheck ?? false,
    resolvers: [order.resolvers ?? []].flat().map(parseResolver),
    domains: [order.domains ?? []].flat().map(parseDomain),
    challengePort: parsePort(port ?? defaultChallengePort),
  };
  const variables = parseVariables(order.variables ?? {});
  if (settings.dns === undefined && settings.skipsPropagationCheck) refuse("--skip-propagation-check needs --dns");
  if (settings.dns !== undefined && port !== undefined) refuse("--challenge-port has no effect with --dns");
  const unused = Object.keys(variables).find((name) => !/^(LEGO_|SSL_CERT_)|_PROXY$/i.test(name));
  if (settings.dns === undefined && unused !== undefined) refuse(`the variable ${unused} has no effect without --dns`);
  if (acceptsTerms !== true) {
    const place = [production, staging].includes(settings.server)
      ? "https://letsencrypt.org/repository/"
      : settings.server;
    refuse(`read the authority's terms, linked from ${place}, and add --accept-terms`);
  }
  return { settings, variables };
}
