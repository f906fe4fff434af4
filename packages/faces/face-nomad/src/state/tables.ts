// How each kind of row is keyed, indexed and stored as an object of the catalog.
import type { CatalogObject, ObjectValue, ResourceRef } from "@revoada/fabric";
import { faultOf, isDecodable, type ResourceQuota, usableObject } from "@revoada/workload/internal/controller";
import {
  controllerOf,
  type Deployment as KubeDeployment,
  type Node,
  type PersistentVolumeClaim,
  refOf,
  type Secret,
  volumeHoldKind,
} from "@revoada/workload/internal/objects";
import { type KubernetesObject, objectOf, type Pod } from "@revoada/workload/objects";
import { isFields } from "../decode.ts";

import type { JobManifest } from "../job/manifest.ts";
import { apiGroup, apiVersion, digest, formatUuid, isUuid, objectName, scoped } from "../names.ts";
import { plain } from "./plain.ts";
import {
  type AclPolicy,
  type AclRole,
  type AclToken,
  type Allocation,
  type ClientNode,
  atIndex,
  type Deployment,
  type Evaluation,
  type Indexed,
  type Job,
  type JobActivity,
  type JobSummary,
  type Namespace,
  type NodePool,
  type OfJob,
  type SchedulerConfig,
  type ServiceRegistration,
  type Submission,
  type Variable,
} from "./records.ts";

/** The row type of each table. */
export interface Rows {
  manifests: JobManifest;
  jobs: Job;
  versions: Job;
  submissions: Submission;
  summaries: JobSummary;
  activities: JobActivity;
  allocations: Allocation;
  evaluations: Evaluation;
  deployments: Deployment;
  services: ServiceRegistration;
  nodes: ClientNode;
  namespaces: Namespace;
  pools: NodePool;
  variables: Variable;
  /** The Secrets of the variables, without their content. An agent can decrypt them only one by one. */
  sealedVariables: KubernetesObject;
  policies: AclPolicy;
  roles: AclRole;
  tokens: AclToken;
  /** Exists once access control has been bootstrapped. */
  bootstrap: Indexed;
  scheduler: SchedulerConfig;
  pods: Pod;
  kubeNodes: Node;
  kubeDeployments: KubeDeployment;
  // What the admission of pods reads.
  kubeNamespaces: KubernetesObject;
  limitRanges: KubernetesObject;
  quotas: ResourceQuota;
  mutatingWebhooks: KubernetesObject;
  validatingWebhooks: KubernetesObject;
  mutatingPolicies: KubernetesObject;
  validatingPolicies: KubernetesObject;
  // What the placement of groups with claims reads.
  claims: PersistentVolumeClaim;
  volumes: KubernetesObject;
  storageClasses: KubernetesObject;
  csiDrivers: KubernetesObject;
  csiNodes: KubernetesObject;
  capacities: KubernetesObject;
  attachments: KubernetesObject;
  volumeHolds: KubernetesObject;
}

export type TableName = keyof Rows;
export type IndexName = "job" | "parent" | "node" | "name" | "secret" | "deployment";
type IndexValues = { readonly [Name in IndexName]?: string | undefined };

export interface TableSchema<Row> {
  readonly group: string;
  readonly kind: string;
  /** Tells the table's objects from others of the same kind. */
  readonly namePrefix?: string;
  key(row: Row): string;
  /** The name of the object that holds the row with this key. */
  nameOf?(key: string): string;
  indexes(row: Row): IndexValues;
  encode(row: Row): KubernetesObject;
  decode(object: CatalogObject): Row;
}

/** The key of a table that has one row. */
export const onlyRow = "cluster";
const tokenNamespace = "nomad-system";
const admissionGroup = "admissionregistration.k8s.io";
const storageGroup = "storage.k8s.io";

const noIndexes = (): IndexValues => ({});

function record<Row>(
  kind: string,
  key: (row: Row) => string,
  indexes: (row: Row) => IndexValues = noIndexes,
): TableSchema<Row> {
  return {
    group: apiGroup,
    kind,
    key,
    nameOf: objectName,
    indexes,
    encode: (row) => ({
      apiVersion,
      kind,
      metadata: { name: objectName(key(row)), uid: recordUid(kind, key(row)) },
      record: row,
    }),
    decode: (object) => atIndex(plain(object.value["record"]) as Row, object.revision),
  };
}

export function recordUid(kind: string, key: string): string {
  return formatUuid(digest([kind, key]));
}

export function secretName(type: "variable" | "token", key: string): string {
  return `nomad-${type}.${objectName(key)}`;
}

/** Confidential records are Secrets, which the cluster encrypts at rest. */
function secret<Row>(
  type: "variable" | "token",
  key: (row: Row) => string,
  namespace: (row: Row) => string,
  indexes: (row: Row) => IndexValues = noIndexes,
): TableSchema<Row> {
  return {
    group: "",
    kind: "Secret",
    namePrefix: `nomad-${type}.`,
    key,
    indexes,
    encode: (row): Secret => ({
      apiVersion: "v1",
      kind: "Secret",
      type: `${apiGroup}/${type}`,
      metadata: { name: secretName(type, key(row)), namespace: namespace(row), uid: recordUid(type, key(row)) },
      data: { record: Buffer.from(JSON.stringify(row)).toString("base64") },
    }),
    decode(object) {
      const row = atIndex<Row>(
        JSON.parse(Buffer.from(objectOf<Secret>(object).data?.["record"] ?? "", "base64").toString()),
        object.revision,
      );
      // Otherwise the right to create a Secret in any one namespace would be enough to forge a token.
      if (object.ref.namespace !== namespace(row) || object.ref.name !== secretName(type, key(row)))
        throw new Error(`the ${type} does not belong in this Secret`);
      return row;
    },
  };
}

export function objectKey({ metadata: { namespace, name } }: KubernetesObject): string {
  return namespace === undefined ? name : scoped(namespace, name);
}

/** Objects that other faces share are rows as they are. */
function shared<Row extends KubernetesObject>(
  group: string,
  kind: string,
  indexes: (row: Row) => IndexValues = noIndexes,
): TableSchema<Row> {
  return { group, kind, key: objectKey, indexes, encode: (row) => row, decode: (object) => validObject<Row>(object) };
}

/** Throws for an object that the cluster's controllers skip too. A malformed pod would otherwise fail every placement on its node. */
function validObject<Row extends KubernetesObject>(object: CatalogObject): Row {
  const fault = faultOf(object.ref, object.value);
  if (fault !== undefined) throw new Error(fault);
  return usableObject<Row>(object);
}

export function jobKey({ Namespace: namespace, ID }: Pick<Job, "Namespace" | "ID">): string {
  return scoped(namespace, ID);
}

/** The key of the job that a record belongs to. */
export function ownerKey({ Namespace: namespace, JobID }: OfJob): string {
  return scoped(namespace, JobID);
}

/** The key of the Kubernetes Deployment that a pod belongs to. Its ReplicaSet is named after it, plus a hash. */
export function deploymentKey(pod: Pod): string | undefined {
  const owner = controllerOf(pod);
  if (owner?.kind !== "ReplicaSet" || !isUuid(pod.metadata.uid ?? "")) return undefined;
  return scoped(pod.metadata.namespace ?? "", owner.name.replace(/-[^-]*$/, ""));
}

const byId = ({ ID }: { readonly ID: string }): string => ID;
const byName = ({ Name }: { readonly Name: string }): string => Name;
const byVersion = ({ versionId }: { readonly versionId: string }): string => versionId;
const ofJob = (row: OfJob): IndexValues => ({ job: ownerKey(row) });

export const schemas: { readonly [Name in TableName]: TableSchema<Rows[Name]> } = {
  manifests: { ...shared<JobManifest>(apiGroup, "Job"), decode: (object) => plain(validObject<JobManifest>(object)) },
  jobs: record<Job>("NomadJob", jobKey, (job) => ({
    job: jobKey(job),
    name: scoped(job.Namespace, objectName(job.ID)),
    parent: job.ParentID === "" ? undefined : scoped(job.Namespace, job.ParentID),
  })),
  versions: record<Job>("NomadJobVersion", byVersion, (job) => ({ job: jobKey(job) })),
  submissions: record<Submission>("NomadJobSubmission", byVersion),
  summaries: record<JobSummary>("NomadJobSummary", ownerKey),
  activities: record<JobActivity>("NomadJobActivity", ownerKey, ofJob),
  allocations: record<Allocation>("NomadAllocation", byId, (row) => ({ ...ofJob(row), node: row.NodeID })),
  evaluations: record<Evaluation>("NomadEvaluation", byId, ofJob),
  deployments: record<Deployment>("NomadDeployment", byId, ofJob),
  services: record<ServiceRegistration>("NomadService", byId, (row) => ({
    ...ofJob(row),
    name: scoped(row.Namespace, row.ServiceName),
  })),
  nodes: record<ClientNode>("NomadNode", byId),
  namespaces: record<Namespace>("NomadNamespace", byName),
  pools: record<NodePool>("NomadNodePool", byName),
  variables: secret<Variable>(
    "variable",
    (row) => scoped(row.Namespace, row.Path),
    (row) => row.Namespace,
  ),
  sealedVariables: {
    ...shared("", "Secret"),
    namePrefix: "nomad-variable.",
    decode: ({ ref }) => objectOf({ ref, value: {} }),
  },
  policies: record<AclPolicy>("NomadPolicy", byName),
  roles: record<AclRole>("NomadRole", byId),
  tokens: secret<AclToken>(
    "token",
    (row) => row.AccessorID,
    () => tokenNamespace,
    (row) => ({ secret: digest(row.SecretID) }),
  ),
  bootstrap: {
    ...record<Indexed>("NomadBootstrap", () => onlyRow),
    // Were a damaged one skipped, anybody could bootstrap again.
    decode: (object) =>
      isDecodable(object) && isFields(object.value["record"])
        ? atIndex(plain(object.value["record"]) as unknown as Indexed, object.revision)
        : { CreateIndex: object.createRevision, ModifyIndex: object.revision },
  },
  scheduler: record<SchedulerConfig>("NomadScheduler", () => onlyRow),
  pods: shared<Pod>("", "Pod", (pod) => ({ node: pod.spec.nodeName, deployment: deploymentKey(pod) })),
  kubeNodes: shared<Node>("", "Node"),
  kubeDeployments: shared<KubeDeployment>("apps", "Deployment"),
  kubeNamespaces: shared("", "Namespace"),
  limitRanges: shared("", "LimitRange"),
  quotas: shared("", "ResourceQuota"),
  mutatingWebhooks: shared(admissionGroup, "MutatingWebhookConfiguration"),
  validatingWebhooks: shared(admissionGroup, "ValidatingWebhookConfiguration"),
  mutatingPolicies: shared(admissionGroup, "MutatingAdmissionPolicy"),
  validatingPolicies: shared(admissionGroup, "ValidatingAdmissionPolicy"),
  claims: shared<PersistentVolumeClaim>("", "PersistentVolumeClaim"),
  volumes: shared("", "PersistentVolume"),
  storageClasses: shared(storageGroup, "StorageClass"),
  csiDrivers: shared(storageGroup, "CSIDriver"),
  csiNodes: shared(storageGroup, "CSINode"),
  capacities: shared(storageGroup, "CSIStorageCapacity"),
  attachments: shared(storageGroup, "VolumeAttachment"),
  volumeHolds: shared(volumeHoldKind.group, volumeHoldKind.kind),
};

/** The tables that the API reads. */
export const tableNames: readonly TableName[] = (Object.keys(schemas) as TableName[]).filter(
  (name) => name !== "sealedVariables",
);

const tablesByKind = Map.groupBy(Object.keys(schemas) as TableName[], (name) => schemas[name].kind);

export function tableOf(ref: ResourceRef, among: readonly TableName[] = tableNames): TableName | undefined {
  return tablesByKind.get(ref.kind)?.find((name) => {
    const { group, namePrefix = "" } = schemas[name];
    return (ref.group ?? "") === group && ref.name.startsWith(namePrefix) && among.includes(name);
  });
}

export function storedForm<Name extends TableName>(
  table: Name,
  row: Rows[Name],
): { readonly ref: ResourceRef; readonly value: ObjectValue } {
  const object = schemas[table].encode(row);
  return { ref: refOf(object), value: plain(object) as unknown as ObjectValue };
}

/** Written by every transaction. It names the type of its events, and its revision tells a reader how far to catch up. */
export const lastCommitRef: ResourceRef = { group: apiGroup, kind: "NomadCommit", name: "last" };
