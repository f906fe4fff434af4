import { setMaxListeners } from "node:events";
import { resolve } from "node:path";
import type { ServedFace, ServedFaceContext, ServedFaceSettings, StartedFace } from "@revoada/fabric";
import { formatAddress, formatIpv4, publicAddressOf } from "@revoada/utils";
import { Authenticator, type OutsideIssuer } from "@revoada/workload/internal/controller";
import { kubernetesVersion } from "@revoada/workload/internal/objects";
import { faceObjectGuard } from "./access/face-objects.ts";
import type { OidcSettings } from "./access/oidc/settings.ts";
import { clusterAdmission, dynamicAdmission } from "./admission/rules.ts";
import { NodePorts } from "./admission/node-ports.ts";
import { Quotas } from "./admission/quotas.ts";
import type { AddressRange } from "./admission/service-addresses.ts";
import { Cluster } from "./cluster.ts";
import { advertisedHost, publishApiEndpoints } from "./controllers/api-endpoints.ts";
import { FacePodAdmission } from "./controllers/face-pod-admission.ts";
import { registerCustomGroups } from "./controllers/local-api-services.ts";
import { keepNodeObjects } from "./controllers/node-objects.ts";
import { completePending } from "./controllers/pending-objects.ts";
import { podAdmission } from "./controllers/pod-admission.ts";
import { isPrimaryServer } from "./controllers/primary-server.ts";
import { tokenSecrets } from "./controllers/token-secrets.ts";
import { signClientCertificates } from "./controllers/client-certificates.ts";
import { serveDefinitions } from "./controllers/definition-controller.ts";
import { aggregateRoles } from "./controllers/role-aggregation.ts";
import { AuditLog } from "./http/audit.ts";
import type { Exchange } from "./http/exchange.ts";
import type { ServerLimits } from "./http/limits.ts";
import { serveApi } from "./http/server.ts";
import { Api } from "./serve/api.ts";
import { Discovery } from "./serve/discovery.ts";
import { healthChecks } from "./serve/health.ts";
import { Lister } from "./serve/list.ts";
import { serveNodeProxy } from "./serve/node-proxy.ts";
import { OpenApi } from "./serve/openapi.ts";
import { servePath } from "./serve/paths.ts";
import { PodMetrics } from "./serve/pod-metrics.ts";
import { Aggregator } from "./serve/aggregator.ts";
import { RequestMetrics } from "./serve/request-metrics.ts";
import type { ResourceDependencies } from "./serve/resources.ts";
import { resourceRoutes } from "./serve/routes.ts";
import { Watcher } from "./serve/watch.ts";
import { type KubernetesSettings, parseSettings } from "./settings.ts";
import { ObjectReader } from "./write/read-object.ts";
import { Writer } from "./write/writer.ts";

/** Creates the face from an entry of `faces:`. Throws `FABRIC_INVALID_VALUE`. */
export function servedFace(settings: ServedFaceSettings): ServedFace {
  const parsed = parseSettings(settings);
  return {
    manifest: {
      name: "kubernetes",
      api: `Kubernetes ${kubernetesVersion.major}.${kubernetesVersion.minor}`,
      auditsRequests: true,
    },
    start: (context) => startFace(parsed, context),
  };
}

/** Listens once the informers have synced. Releases everything on failure. */
async function startFace(settings: KubernetesSettings, context: ServedFaceContext): Promise<StartedFace> {
  const { access, clock, logger, node } = context;
  const { host, port, names, auditLog, serviceRange, limits } = settings;
  const stop = new AbortController();
  const signal = AbortSignal.any([stop.signal, context.signal]);
  setMaxListeners(0, signal);
  const audit = auditLog === undefined ? undefined : new AuditLog(resolve(node.directory, auditLog), logger);
  const release = async (): Promise<void> => {
    stop.abort();
    await audit?.[Symbol.asyncDispose]();
  };
  try {
    const self = context.nodes.list().find(({ id }) => id === node.id);
    const advertised = advertisedHost(self) ?? "127.0.0.1";
    const ownNames = [node.name, advertised].concat(publicAddressOf(self?.facts)?.address ?? []);
    const reachable = host === "0.0.0.0" || host === "::" ? advertised : host;
    // The real port is known once the server listens.
    let address = formatAddress(reachable, port);
    const running = { ...context, signal };
    const login = settings.oidc && (await startOidc(settings.oidc, running));
    const api = await buildApi(running, { serviceRange, limits, audit, login, address: () => address });
    const unsubscribe = access.onChange?.(() => api.reauthenticate());
    signal.addEventListener("abort", () => unsubscribe?.());
    const server = await serveApi(
      {
        host,
        port,
        names: [...ownNames, formatIpv4(serviceRange.start + 1), ...names],
        directory: node.directory,
        limits,
        access,
        clock,
        logger,
      },
      {
        onRequest: (request, response) => void api.handle(request, response),
        onUpgrade: (request, socket, head) => void api.handleUpgrade(request, { socket, head }),
      },
    );
    address = formatAddress(reachable, server.port);
    return {
      endpoints: [{ type: "tcp", url: `https://${address}` }],
      async [Symbol.asyncDispose]() {
        api.stop();
        await server[Symbol.asyncDispose]();
        await release();
      },
    };
  } catch (error) {
    await release();
    throw error;
  }
}

/** Loads its modules only where it is configured. */
async function startOidc(settings: OidcSettings, context: ServedFaceContext): Promise<OutsideIssuer> {
  const { OidcLogin } = await import("./access/oidc/oidc-login.ts");
  return OidcLogin.start(settings, context.node.directory, context);
}

interface ApiOptions {
  readonly serviceRange: AddressRange;
  readonly limits: ServerLimits;
  readonly audit: AuditLog | undefined;
  readonly login: OutsideIssuer | undefined;
  readonly address: () => string;
}

async function buildApi(context: ServedFaceContext, options: ApiOptions): Promise<Api> {
  const { access, clock, random, node, overview } = context;
  const cluster = await Cluster.open(context, options.serviceRange);
  const { store, registry, authorizer, definitions, streams, endpoints, apiServices, resolveService } = cluster;
  const nowMs = (): number => clock.wallMs();
  const authenticator = new Authenticator(access, (...name) => cluster.find(...name), nowMs, options.login);
  const nodePorts = new NodePorts(cluster.services, store, random);
  const admission = clusterAdmission(cluster, context, { serviceRange: options.serviceRange, nodePorts });
  const quotas = new Quotas(cluster.quotas, store, clock);
  const writer = new Writer({ store, admission, quotas, nodePorts, authorizer, clock, random, overview });
  serveDefinitions({ definitions, store, registry, writer, nowMs }, context);
  aggregateRoles(cluster.clusterRoles, writer, context);
  signClientCertificates({ requests: cluster.signingRequests, access, writer, nowMs }, context);
  publishApiEndpoints(cluster, context, options.serviceRange);
  registerCustomGroups({ apiServices, definitions, store }, context);
  keepNodeObjects(cluster, context);
  const isPrimary = (): boolean => isPrimaryServer(context);
  const facePods = new FacePodAdmission(dynamicAdmission(cluster, context), store);
  completePending(store, context, podAdmission(cluster, { writer, facePods }, context), isPrimary);
  completePending(store, context, tokenSecrets(cluster, writer, context), isPrimary);
  const aggregator = new Aggregator({
    ...context,
    apiServices,
    registry,
    writer,
    resolveService,
    isPrimary,
  });
  const parts: ResourceDependencies = {
    store,
    writer,
    admission,
    authenticator,
    authorizer,
    access,
    reader: new ObjectReader(options.limits.bodyBytes),
    lister: new Lister(store),
    watcher: new Watcher(store, clock, random),
    nowMs,
  };
  const discovery = new Discovery(aggregator, options.address);
  const openApi = new OpenApi(registry, nowMs, () => aggregator.remotePaths);
  const requests = new RequestMetrics(registry);
  const paths = {
    ...{ discovery, requests, clock },
    checks: healthChecks(store, cluster.namespaces.kind),
    access,
    nodeVersion: node.version,
    serveOpenApi: (exchange: Exchange) => openApi.serve(exchange),
  };
  return new Api({
    ...{ ...context, registry, requests, authenticator, authorizer },
    audit: options.audit,
    auditor: context.audit,
    serveRemote: (exchange) => aggregator.proxy(exchange),
    limits: options.limits,
    serveResource: resourceRoutes({
      parts,
      streams,
      endpoints,
      metrics: new PodMetrics(store, context),
      nodeProxy: (call) => serveNodeProxy(call, context),
      guard: faceObjectGuard(authorizer, (...name) => cluster.find("Pod", ...name)),
    }),
    servePath: (exchange) => servePath(exchange, paths),
  });
}
