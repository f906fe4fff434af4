/** All that decisions are made from. */

/** What matters of an Ingress. Hosts are normalized. */
export interface Site {
  readonly namespace: string;
  readonly name: string;
  /** Of its rules and its TLS entries. */
  readonly hosts: readonly string[];
  /** Its TLS entries, if it asks this service for certificates. */
  readonly wanted: readonly { readonly secret: string; readonly hosts: readonly string[] }[];
  /** The Secrets that it asks cert-manager for. */
  readonly delegated: readonly string[];
}

export interface Certificate {
  /** As in RFC 9773, section 4.1. Undefined if it does not name its authority's key. */
  readonly id?: string | undefined;
  readonly names: readonly string[];
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
}

export type SecretContent =
  /** Without a certificate if it is damaged. */
  | { readonly owner: "service"; readonly server: string; readonly certificate: Certificate | undefined }
  | { readonly owner: "cert-manager" | "user" | "unreadable" };

/** The right of a namespace to certificates for a host. */
export interface Claim {
  readonly host: string;
  readonly namespace: string;
  readonly secret: string;
}

/** The attempts for one set of names at one authority. It outlives Ingresses and namespaces, as the authority's counters do. */
export interface History {
  readonly server: string;
  readonly names: readonly string[];
  /** The latest certificates, oldest first. */
  readonly issued: readonly { readonly atMs: number; readonly notAfterMs: number; readonly lifetimeMs: number }[];
  /** When the latest orders without a certificate were made. */
  readonly failedMs: readonly number[];
  /** Failed orders since the last certificate. */
  readonly failures: number;
  /** Attempts in a row that ended before an order. */
  readonly misses: number;
  readonly attemptedMs: number;
  /** The back-off after `attemptedMs`. */
  readonly waitMs: number;
  /** The wait after `attemptedMs` that the authority has asked for. */
  readonly retryAfterMs?: number | undefined;
  readonly message?: string | undefined;
}

/** The time that was chosen in the authority's window for the renewal of a certificate. */
export interface Advice {
  /** Its id. */
  readonly certificate: string;
  readonly atMs: number;
}

export interface Policy {
  readonly server: string;
  readonly allowsWildcards: boolean;
  /** Empty allows all. */
  readonly domains: readonly string[];
}

export interface Facts {
  readonly policy: Policy;
  readonly sites: readonly Site[];
  /** Those that sites and claims name, by {@link secretId}. */
  readonly secrets: ReadonlyMap<string, SecretContent>;
  readonly claims: readonly Claim[];
  readonly histories: readonly History[];
  /** By the certificate's id. */
  readonly advice: ReadonlyMap<string, Advice>;
}

export type SecretName = Pick<Claim, "namespace" | "secret">;

export function secretId({ namespace, secret }: SecretName): string {
  return `${namespace}/${secret}`;
}

export function historyId({ server, names }: Pick<History, "server" | "names">): string {
  return [server, ...names].join(" ");
}

/** The certificate that the service has put into a Secret. */
export function certificateIn({ secrets }: Facts, name: SecretName): Certificate | undefined {
  const content = secrets.get(secretId(name));
  return content?.owner === "service" ? content.certificate : undefined;
}
