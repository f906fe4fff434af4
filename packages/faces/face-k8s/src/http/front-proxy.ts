import { KeyObject, X509Certificate } from "node:crypto";
import type { Clock, ClusterAccess } from "@revoada/fabric";
import type { User } from "@revoada/workload/internal/controller";
import { frontProxyName } from "../access/system-users.ts";
import type { Json } from "../api/object.ts";
import { type Backend, backendUrl, configuredBackends, type ServiceResolver } from "./backend.ts";

const certificateTtlMs = 86_400_000;

export interface FrontProxyOptions {
  readonly resolveService: ServiceResolver;
  readonly access: Pick<ClusterAccess, "signClient" | "verifyClient">;
  readonly clock: Clock;
}

/** The headers that name the user to the extension server of an APIService's `spec`. */
export function identityHeaders({ name, groups, extra = {} }: User, spec: Json): Record<string, string | string[]> {
  const extras = Object.entries(extra).map(([key, values]): [string, string[]] => [
    `x-remote-extra-${encodeURIComponent(key)}`,
    [...values],
  ]);
  return {
    host: backendUrl(spec).host,
    "x-remote-user": name,
    "x-remote-group": [...groups],
    ...Object.fromEntries(extras),
  };
}

/** Connects to extension servers as the cluster's front proxy. */
export class FrontProxy {
  readonly #options: FrontProxyOptions;
  #credentials:
    | { readonly cert: string; readonly key: string; readonly der: Uint8Array; readonly issuedMs: number }
    | undefined;

  constructor(options: FrontProxyOptions) {
    this.#options = options;
  }

  async backends(spec: Json, signal: AbortSignal): Promise<readonly Backend[]> {
    const { resolveService, access, clock } = this.#options;
    let credentials = this.#credentials;
    // The wall clock may have been set in either direction.
    if (
      credentials === undefined ||
      Math.abs(clock.wallMs() - credentials.issuedMs) > certificateTtlMs / 2 ||
      (await access.verifyClient?.(credentials.der)) === false
    ) {
      const issued = await frontProxyCredentials(access);
      credentials = { ...issued, der: new X509Certificate(issued.cert).raw, issuedMs: clock.wallMs() };
      this.#credentials = credentials;
    }
    const { cert, key } = credentials;
    return configuredBackends(spec, resolveService, signal, {
      client: { cert, key },
      skipVerify: spec["insecureSkipTLSVerify"] === true,
    });
  }
}

/** The client certificate that makes extension servers trust the `X-Remote-*` headers. */
async function frontProxyCredentials(
  access: FrontProxyOptions["access"],
): Promise<{ readonly cert: string; readonly key: string }> {
  const { Pkcs10CertificateRequestGenerator } = await import("../access/x509.ts");
  const signingAlgorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
  const keys = await crypto.subtle.generateKey(signingAlgorithm, true, ["sign", "verify"]);
  const request = await Pkcs10CertificateRequestGenerator.create({ keys, signingAlgorithm });
  const cert = await access.signClient(
    request.toString("pem"),
    { name: frontProxyName, groups: [] },
    { ttlMs: certificateTtlMs },
  );
  return { cert, key: KeyObject.from(keys.privateKey).export({ type: "pkcs8", format: "pem" }) };
}
