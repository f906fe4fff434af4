// What the scheduler and the lists rely on in a stored row. Fields that an earlier release did not write are optional.
import type { CatalogObject, ObjectValue } from "@revoada/fabric";
import { type Shape, shapeFault, shapes } from "@revoada/workload/internal/controller";
import { refText } from "@revoada/workload/internal/objects";
import { type Fields, isFields } from "../decode.ts";
import { decodeJob } from "../job/canonicalize.ts";
import { type Rows, schemas, type TableName } from "./tables.ts";

const { listOf, mapOf, number, record, text } = shapes;
const texts = listOf(text);
const textMap = mapOf(text);
const map = record({});
const ofJob = { Namespace: text, JobID: text };

/** The lists, maps and strings of `canonical` must be in `value` too. */
function checkLike(canonical: unknown, ...[value, path, findings]: Parameters<Shape>): void {
  if (typeof canonical === "string") return text(value, path, findings);
  if (Array.isArray(canonical)) {
    if (!Array.isArray(value)) return listOf(map)(value, path, findings);
    canonical.forEach((item, index) => checkLike(item, value[index], `${path}[${index}]`, findings));
  } else if (isFields(canonical)) {
    if (!isFields(value)) return map(value, path, findings);
    for (const key of Object.keys(canonical)) {
      // An earlier release stored this block without its defaults.
      if (key !== "Disconnect") checkLike(canonical[key], value[key], path === "" ? key : `${path}.${key}`, findings);
    }
  }
}

const jobHead = record({ versionId: text, lineageId: text, Status: text, Version: number });

/** The last valid job with these groups. A job shares them with its version, and keeps them when its status changes. */
const validJobs = new WeakMap<object, Fields>();
const statusFields = new Set(["Status", "Stable", "ModifyIndex"]);

function hasSameSpec(one: Fields, other: Fields): boolean {
  const keys = Object.keys(one);
  const isSame = (key: string): boolean =>
    one[key] === other[key] || (statusFields.has(key) && typeof one[key] === typeof other[key]);
  return keys.length === Object.keys(other).length && keys.every(isSame);
}

const job: Shape = (value, path, findings) => {
  jobHead(value, path, findings);
  const row = value as Fields;
  const groups = row["TaskGroups"] as object;
  const valid = validJobs.get(groups);
  if (valid !== undefined && hasSameSpec(row, valid)) return;
  checkLike({ ...decodeJob(row), droppedFields: undefined }, row, path, findings);
  if (findings.faults.length === 0) validJobs.set(groups, row);
};

export const taskStates: Shape = mapOf(record({ State: text, Events: listOf(record({ Type: text })) }));

const allocation = record(
  {
    ...ofJob,
    ID: text,
    Name: text,
    NodeID: text,
    TaskGroup: text,
    ClientStatus: text,
    DesiredStatus: text,
    DesiredTransition: map,
    NextAllocation: text,
    Metrics: map,
    versionId: text,
    podName: text,
    slot: number,
    ports: listOf(record({ Label: text, HostIP: text, Value: number })),
  },
  {
    TaskStates: taskStates,
    DeploymentStatus: map,
    RescheduleTracker: record({ Events: listOf(map) }),
    deregistered: texts,
    images: record({ containers: mapOf(record({ image: text, digest: text })) }),
  },
);

const node = record(
  {
    ID: text,
    Name: text,
    Datacenter: text,
    NodePool: text,
    Status: text,
    Attributes: textMap,
    Meta: textMap,
    HostVolumes: mapOf(map),
    Events: listOf(map),
    address: text,
    capacity: map,
    taints: texts,
  },
  { DrainStrategy: map, LastDrain: map },
);

const rowShapes: { readonly [Name in TableName]?: Shape } = {
  jobs: job,
  versions: job,
  submissions: record({ versionId: text }),
  summaries: record({ ...ofJob, Summary: mapOf(map), Children: map }),
  activities: record(ofJob, { scalingEvents: mapOf(listOf(map)), launchedMs: number }),
  allocations: allocation,
  evaluations: record({ ...ofJob, ID: text, Status: text }, { FailedTGAllocs: mapOf(map), QueuedAllocations: map }),
  deployments: record({ ...ofJob, ID: text, Status: text, TaskGroups: mapOf(record({ PlacedCanaries: texts })) }),
  services: record({ ...ofJob, ID: text, ServiceName: text, AllocID: text, Tags: texts }),
  nodes: node,
  namespaces: record(
    { Name: text },
    { Capabilities: record({ EnabledTaskDrivers: texts, DisabledTaskDrivers: texts }) },
  ),
  pools: record({ Name: text }),
  variables: record({ Namespace: text, Path: text, Items: textMap }),
  policies: record({ Name: text, Rules: text }, { JobACL: map }),
  roles: record({ ID: text, Name: text, Policies: listOf(record({ Name: text })) }),
  tokens: record({ AccessorID: text, SecretID: text, Policies: texts, Roles: listOf(record({ ID: text })) }),
};

/** The API and the controller get the same values if they run in one thread, and so share their rows too. */
const knownRows = new WeakMap<ObjectValue, { readonly source: CatalogObject; readonly row: unknown }>();

/** Throws for a row that others could fail on. */
export function decodeRow<Name extends TableName>(table: Name, object: CatalogObject): Rows[Name] {
  // These have a row even if their value cannot be read.
  if (table === "sealedVariables" || table === "bootstrap") return checkedRow(table, object);
  const known = knownRows.get(object.value);
  if (known?.source.revision === object.revision && refText(known.source.ref) === refText(object.ref))
    return known.row as Rows[Name];
  const row = checkedRow(table, object);
  knownRows.set(object.value, { source: object, row: Object.freeze(row) });
  return row;
}

function checkedRow<Name extends TableName>(table: Name, object: CatalogObject): Rows[Name] {
  const row = schemas[table].decode(object);
  const shape = rowShapes[table];
  const fault = shape && shapeFault(shape, row);
  if (fault !== undefined) throw new Error(fault);
  return row;
}
