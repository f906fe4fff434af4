import type { FaceControllerContext, ServedFaceContext } from "@revoada/fabric";
import { spend } from "@revoada/format";
import { Authorizer } from "@revoada/workload/internal/controller";
import { livePolicy } from "./access/live-policy.ts";
import type { AddressRange } from "./admission/service-addresses.ts";
import type { KubeObject } from "./api/object.ts";
import { notFound } from "./api/status.ts";
import type { ServiceResolver } from "./http/backend.ts";
import { builtinKind } from "./kinds/builtin.ts";
import { webhookConverter } from "./kinds/conversion-webhook.ts";
import { PodStreams } from "./serve/pod-streams.ts";
import { Endpoints } from "./serve/proxy.ts";
import { createInitialObjects } from "./controllers/bootstrap.ts";
import { registerDefinitions } from "./kinds/register-definitions.ts";
import { KindRegistry } from "./kinds/registry.ts";
import { Informer } from "./store/informer.ts";
import { Store } from "./store/store.ts";
import { VersionFormat } from "./store/version-format.ts";

/** The API server's view of the cluster: the store, the served kinds and the informers. */
export class Cluster {
  readonly registry: KindRegistry = new KindRegistry();
  readonly store: Store;
  readonly authorizer: Authorizer;
  readonly clusterRoles: Informer;
  readonly namespaces: Informer;
  readonly priorities: Informer;
  readonly services: Informer;
  /** The allocated cluster IPs. */
  readonly addresses: Informer;
  readonly definitions: Informer;
  readonly signingRequests: Informer;
  readonly mutatingWebhooks: Informer;
  readonly validatingWebhooks: Informer;
  readonly policies: Readonly<
    Record<"mutating" | "validating", { readonly definitions: Informer; readonly bindings: Informer }>
  >;
  readonly limitRanges: Informer;
  readonly quotas: Informer;
  readonly apiServices: Informer;
  readonly streams: PodStreams;
  readonly endpoints: Endpoints;
  readonly #context: FaceControllerContext;
  readonly #informers: Informer[] = [];

  /** The ready pods of a Service. They are reached through their agents, so the API server needs no pod network. */
  readonly resolveService: ServiceResolver = async ({ namespace, name, port }, signal) => {
    const service = this.services.get(namespace, name);
    if (service === undefined) throw notFound({ group: "", resource: "services" }, name);
    return this.endpoints.resolve(service, port, signal);
  };

  private constructor(context: FaceControllerContext, versions: VersionFormat) {
    this.#context = context;
    this.store = new Store(context, webhookConverter(this.resolveService, context.signal), versions);
    this.streams = new PodStreams(this.store, context.agents, context.nodes);
    this.endpoints = new Endpoints(this.store, this.streams, context.nodes);
    const rbac = "rbac.authorization.k8s.io";
    this.clusterRoles = this.informer(rbac, "ClusterRole");
    this.authorizer = new Authorizer(
      livePolicy({
        roles: this.informer(rbac, "Role"),
        clusterRoles: this.clusterRoles,
        bindings: this.informer(rbac, "RoleBinding"),
        clusterBindings: this.informer(rbac, "ClusterRoleBinding"),
      }),
      spend,
    );
    this.namespaces = this.informer("", "Namespace");
    this.definitions = this.informer("apiextensions.k8s.io", "CustomResourceDefinition");
    this.services = this.informer("", "Service");
    this.addresses = this.informer("networking.k8s.io", "IPAddress");
    this.signingRequests = this.informer("certificates.k8s.io", "CertificateSigningRequest");
    const admission = "admissionregistration.k8s.io";
    this.mutatingWebhooks = this.informer(admission, "MutatingWebhookConfiguration");
    this.validatingWebhooks = this.informer(admission, "ValidatingWebhookConfiguration");
    const policies = (kind: string): Cluster["policies"]["mutating"] => ({
      definitions: this.informer(admission, kind),
      bindings: this.informer(admission, `${kind}Binding`),
    });
    this.policies = {
      mutating: policies("MutatingAdmissionPolicy"),
      validating: policies("ValidatingAdmissionPolicy"),
    };
    this.limitRanges = this.informer("", "LimitRange");
    this.quotas = this.informer("", "ResourceQuota");
    this.apiServices = this.informer("apiregistration.k8s.io", "APIService");
    this.priorities = this.informer("scheduling.k8s.io", "PriorityClass");
  }

  /** Creates the initial objects and waits for the informers to sync. */
  static async open(context: ServedFaceContext, serviceRange: AddressRange): Promise<Cluster> {
    const versions = new VersionFormat();
    await versions.start(context);
    const cluster = new Cluster(context, versions);
    await createInitialObjects(cluster, context, serviceRange);
    await Promise.all(cluster.#informers.map((informer) => informer.ready));
    context.signal.throwIfAborted();
    return cluster;
  }

  /** A view for admission alone, on a node that need not serve the API. It writes nothing. */
  static async observe(context: FaceControllerContext): Promise<Cluster> {
    const cluster = new Cluster(context, new VersionFormat());
    await Promise.all(cluster.#informers.map((informer) => informer.ready));
    context.signal.throwIfAborted();
    registerDefinitions(cluster.definitions, cluster.registry);
    return cluster;
  }

  /** Resolves once the informers of these kinds have reached their revisions. */
  async synced(revisions: ReadonlyMap<string, number>, signal: AbortSignal): Promise<void> {
    for (const informer of this.#informers) {
      const revision = revisions.get(informer.kind.kind);
      if (revision !== undefined) await informer.synced(revision, signal);
    }
  }

  /** Starts an informer for a built-in kind. */
  informer(group: string, kind: string): Informer {
    const informer = new Informer(builtinKind(group, kind), this.store, this.#context);
    this.#informers.push(informer);
    return informer;
  }

  /** Reads a core object from the local replica, and linearizably if it is missing there. */
  async find(kind: string, namespace: string, name: string): Promise<KubeObject | undefined> {
    const own = builtinKind("", kind);
    const near = await this.store.get(own, namespace, name, { freshness: "any" });
    return (near ?? (await this.store.get(own, namespace, name)))?.object;
  }
}
