import type { Random, ServedFaceContext } from "@revoada/fabric";
import { serviceAccountUser } from "@revoada/workload/internal/controller";
import type { Cluster } from "../cluster.ts";
import { type KubeObject, mapAt, textAt, typed } from "../api/object.ts";
import { builtinKind } from "../kinds/builtin.ts";
import { RequestAuthorizer } from "../schema/index.ts";
import { completed, serverSideApply, shapeObject } from "../write/kind-schemas.ts";
import { randomUid } from "../write/random-names.ts";
import type { Informer } from "../store/informer.ts";
import { Admission, type AdmissionPlugin, type FindParent } from "./admission.ts";
import { definitionRule } from "./definitions.ts";
import { faceObjectRule } from "./face-objects.ts";
import { formationRule } from "./formation-nodes.ts";
import type { ClusterFacts } from "./matching.ts";
import { namespaceRule } from "./namespaces.ts";
import { claimExpansionRule } from "./claim-expansion.ts";
import { defaultClassRule, limitRangeRule, podDefaultsRule } from "./pods.ts";
import { podSecurityRule, securityLevelRule } from "./pod-security.ts";
import { AdmissionPolicies } from "./policies.ts";
import { projectLeaseRule } from "./project-leases.ts";
import { roleGrantRule } from "./role-grants.ts";
import { historyRequestRule } from "./history-requests.ts";
import { signingRequestRule } from "./signing-requests.ts";
import { type AddressRange, ServiceAddresses } from "./service-addresses.ts";
import { type WebhookDependencies, Webhooks } from "./webhooks.ts";

function clusterFacts({ store, registry, authorizer, namespaces }: Cluster, random: Random): ClusterFacts {
  return {
    convert: (kind, object) => store.convert(kind, object),
    reshape: (kind, object) => completed(kind, shapeObject(kind, object).object),
    newUid: () => randomUid(random),
    namespace: (name) => namespaces.get("", name),
    equivalents: (kind) => registry.equivalents(kind),
    authorizer: ({ user, kind: { group, plural: resource }, subresource, namespace, name }) =>
      new RequestAuthorizer(
        (wanted, account) =>
          authorizer.isAllowed(
            account === undefined ? user : serviceAccountUser(account.namespace, account.name),
            wanted,
          ),
        { group, resource, subresource, namespace, name },
      ),
  };
}

function admissionPolicies({ store, registry, policies }: Cluster, facts: ClusterFacts): AdmissionPolicies {
  return new AdmissionPolicies({
    ...facts,
    bound: (type) =>
      [...policies[type].bindings.all()].flatMap((binding) => {
        const policy = policies[type].definitions.get("", textAt(binding, "spec", "policyName"));
        return policy === undefined ? [] : [[policy, binding] as const];
      }),
    merge(kind, object, given) {
      const configuration = {
        apiVersion: object.apiVersion,
        kind: object.kind,
        ...given,
        metadata: mapAt(given, "metadata"),
      } as KubeObject;
      const merged = serverSideApply(kind, object, configuration, {
        manager: "admission",
        subresource: "",
        time: "",
        force: true,
      });
      return { ...merged, metadata: { ...merged.metadata, managedFields: object.metadata.managedFields ?? [] } };
    },
    async parameters(type, { namespace = "", name }, signal) {
      const kind = registry.ofObject(type);
      if (kind === undefined) throw new Error(`the parameter kind ${type.kind} is not served`);
      if (name !== undefined && (namespace !== "" || !kind.isNamespaced)) {
        const found = await store.get(kind, namespace, name, { signal });
        return found === undefined ? [] : [found.object];
      }
      const { objects } = await store.list(kind, signal, kind.isNamespaced ? namespace : "");
      return objects.flatMap(({ object }) => (name === undefined || object.metadata.name === name ? object : []));
    },
  });
}

function dynamicPlugins(
  cluster: Cluster,
  { random, logger }: Pick<ServedFaceContext, "random" | "logger">,
  call?: WebhookDependencies["call"],
): readonly AdmissionPlugin[] {
  const facts = clusterFacts(cluster, random);
  return [
    admissionPolicies(cluster, facts),
    new Webhooks({
      ...facts,
      mutating: () => cluster.mutatingWebhooks.all(),
      validating: () => cluster.validatingWebhooks.all(),
      resolveService: cluster.resolveService,
      call,
      logger,
    }),
  ];
}

/** Only the policies and webhooks. */
export function dynamicAdmission(cluster: Cluster, context: Pick<ServedFaceContext, "random" | "logger">): Admission {
  return new Admission(dynamicPlugins(cluster, context));
}

/** What reviews the writes of controllers, which apply the built-in checks themselves. Policies and webhooks get the defaults that they would in Kubernetes. */
export function controllerAdmission(
  cluster: Cluster,
  context: Pick<ServedFaceContext, "random" | "logger">,
  call?: WebhookDependencies["call"],
): Admission {
  const defaults = podDefaultsRule(cluster);
  return new Admission([defaults, defaultClassRule(cluster), ...dynamicPlugins(cluster, context, call), defaults]);
}

/** The admission chain: built-in plugins first, then policies and webhooks. */
export function clusterAdmission(
  cluster: Cluster,
  { random, logger, nodes, access }: Pick<ServedFaceContext, "random" | "logger" | "nodes" | "access">,
  { serviceRange, nodePorts }: { readonly serviceRange: AddressRange; readonly nodePorts: AdmissionPlugin },
): Admission {
  const { authorizer, namespaces, addresses } = cluster;
  const finder =
    (cache: Informer): FindParent =>
    async (name, freshness, signal) =>
      (freshness === "any" ? cache.get("", name) : undefined) ??
      (await cluster.store.get(cache.kind, "", name, { signal }))?.object;
  return new Admission([
    namespaceRule(finder(namespaces)),
    definitionRule(finder(cluster.definitions)),
    podDefaultsRule(cluster),
    defaultClassRule(cluster),
    claimExpansionRule(cluster),
    limitRangeRule(cluster),
    faceObjectRule(authorizer),
    podSecurityRule(cluster),
    securityLevelRule(cluster),
    roleGrantRule(authorizer),
    signingRequestRule(authorizer),
    historyRequestRule(),
    projectLeaseRule(() => cluster.store.clock.wallMs()),
    ...dynamicPlugins(cluster, { random, logger }),
    // Again, for containers that were injected above.
    podDefaultsRule(cluster),
    // After webhooks, which may change the type or address of a Service.
    new ServiceAddresses({
      range: serviceRange,
      random,
      addresses: addresses.kind,
      isTaken: (address) => addresses.get("", address) !== undefined,
    }),
    nodePorts,
    // Last, because a change of the formation cannot be undone if a later plugin denies the request.
    formationRule(
      nodes,
      async (signal) =>
        (await cluster.store.list(builtinKind("", "PersistentVolume"), signal)).objects.map(({ object }) =>
          typed(object),
        ),
      access,
    ),
  ]);
}
