import type { ClusterAccess } from "@revoada/fabric";
import { tokenIssuer } from "@revoada/workload/internal/controller";
import { negotiate } from "../api/accept.ts";
import type { Exchange } from "../http/exchange.ts";
import type { Discovery } from "./discovery.ts";
import { serveHealth } from "./health.ts";
import { type MetricsDependencies, serveMetrics } from "./metrics.ts";
import { versionDocument } from "./version.ts";

export interface PathDependencies extends MetricsDependencies {
  readonly discovery: Discovery;
  readonly access: Pick<ClusterAccess, "tokenKeys">;
  /** Handles `/openapi`. Returns false for an unknown document. */
  readonly serveOpenApi: (exchange: Exchange) => boolean;
}

const rootPaths = [
  "/.well-known/openid-configuration",
  "/api",
  "/api/v1",
  "/apis",
  "/healthz",
  "/livez",
  "/metrics",
  "/metrics/slis",
  "/openapi/v2",
  "/openapi/v3",
  "/openid/v1/jwks",
  "/readyz",
  "/version",
];

/** Handles discovery, health, metrics, version and OIDC paths. Resolves with false for an unknown path. */
export async function servePath(exchange: Exchange, parts: PathDependencies): Promise<boolean> {
  const { segments } = exchange;
  const [root] = segments;
  if (exchange.method !== "GET" && exchange.method !== "HEAD") return false;
  const json = (object: Readonly<Record<string, unknown>>): true => {
    exchange.send(200, object, negotiate(exchange.header("accept")));
    return true;
  };
  switch (root) {
    case undefined:
      return json({ paths: rootPaths });
    case "api":
    case "apis":
      return parts.discovery.serve(exchange, segments);
    case "version":
      return segments.length === 1 && json(versionDocument(parts.nodeVersion));
    case "metrics":
      return serveMetrics(exchange, parts);
    case "openapi":
      return parts.serveOpenApi(exchange);
    case "openid":
      return segments.join("/") === "openid/v1/jwks" && json(await parts.access.tokenKeys());
    case ".well-known":
      return (
        segments.join("/") === ".well-known/openid-configuration" &&
        json({
          issuer: tokenIssuer,
          jwks_uri: `https://${exchange.authority}/openid/v1/jwks`,
          response_types_supported: ["id_token"],
          subject_types_supported: ["public"],
          id_token_signing_alg_values_supported: ["ES256"],
        })
      );
    default:
      return serveHealth(exchange, parts.checks);
  }
}
