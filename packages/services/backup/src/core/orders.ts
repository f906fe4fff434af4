/** The schemas of what users order. Only the messages that are written here quote a value, and never a secret. */
import { describeValue } from "@revoada/fabric/internal";
import type { Schema, SchemaBuilder } from "@revoada/service-kit";
import { dayMs, isRecord } from "@revoada/utils";
import { bytesOf, minStandbyBytes, noLimit } from "./storage.ts";
import type {
  BackupFileOrder,
  BackupOrder,
  ConfigureOrder,
  DeleteOrder,
  RepositoryOrder,
  RestoreOrder,
} from "./types.ts";

const remote = /^(sftp|rest|s3|swift|b2|azure|gs|rclone):./;
const ownVariables = /^RESTIC_(PASSWORD|REPOSITORY)/;

/** Hides the passwords of URLs. */
export function withoutCredentials(given: string): string {
  return given.replaceAll(/(\/\/[^\s/:]*):\S*@/g, "$1:***@");
}

const mismatch = (expected: string, got: unknown): string => `expected ${expected}, got ${describeValue(got)}`;
const isText = (value: unknown): boolean => typeof value === "string" && /^[^\0]{1,8192}$/.test(value);

function text(v: SchemaBuilder) {
  return v.custom<string>(isText, "expected a text of 1 to 8192 characters without NUL");
}

/** Not `v.record`, which would drop a node that is named `prototype`. */
function texts(v: SchemaBuilder) {
  return v.custom<Readonly<Record<string, string>>>(
    (value) => isRecord(value) && Object.values(value).every(isText),
    "expected an object with texts of 1 to 8192 characters without NUL",
  );
}

/** Refuses a value in which `find` finds a part that is not as expected, and quotes that part. */
function refusing<Value>(v: SchemaBuilder, expected: string, find: (value: Value) => unknown) {
  return v.rawCheck<Value>(({ dataset, addIssue }) => {
    const found = dataset.typed ? find(dataset.value) : undefined;
    if (found !== undefined) addIssue({ message: mismatch(expected, found) });
  });
}

function between(v: SchemaBuilder, least: number, most: number) {
  return v.custom<number>(
    (value) => typeof value === "number" && Number.isInteger(value) && value >= least && value <= most,
    ({ input }) => mismatch(`a whole number from ${least} to ${most}`, input),
  );
}

function sizes(v: SchemaBuilder) {
  return v.pipe(
    texts(v),
    refusing(v, "a size from 16Mi to 256Ti, such as 20Gi, or none", (all: Readonly<Record<string, string>>) =>
      Object.values(all).find(
        (size) => size !== noLimit && (bytesOf(size) < minStandbyBytes || bytesOf(size) > 2 ** 48),
      ),
    ),
  );
}

function retention(v: SchemaBuilder) {
  const count = v.optional(between(v, 0, 10_000));
  return v.pipe(
    v.strictObject({ last: v.optional(between(v, 1, 10_000)), daily: count, weekly: count, monthly: count }),
    // A count that is undefined must not replace the stored one.
    v.transform((keep) => Object.fromEntries(Object.entries(keep).filter(([, given]) => given !== undefined))),
  );
}

function repositoryFields(v: SchemaBuilder) {
  const locations = "an absolute directory, or a location of restic such as s3:HOST/BUCKET or rest:https://HOST/";
  const location = v.pipe(
    text(v),
    refusing(v, locations, (given: string) =>
      given.startsWith("/") || remote.test(given) ? undefined : withoutCredentials(given),
    ),
  );
  const environment = v.pipe(
    texts(v),
    refusing(v, "no variable for the location or the password", (all: Readonly<Record<string, string>>) =>
      Object.keys(all).find((name) => ownVariables.test(name)),
    ),
  );
  return {
    repository: v.optional(v.strictObject({ location, environment: v.optional(environment), password: text(v) })),
  };
}

const backupFields = (v: SchemaBuilder) => ({ ...repositoryFields(v), id: text(v) });
const flag = (v: SchemaBuilder) => v.nullish(v.boolean(), false);

export const repositoryOrder: Schema<unknown, RepositoryOrder> = (v) => v.strictObject(repositoryFields(v));

export const backupOrder: Schema<unknown, BackupOrder> = (v) => v.strictObject(backupFields(v));

export const fileOrder: Schema<unknown, BackupFileOrder> = (v) =>
  v.strictObject({
    ...backupFields(v),
    claim: text(v),
    path: text(v),
    action: v.picklist(["list", "list-all", "fetch"]),
  });

export const deleteOrder: Schema<unknown, DeleteOrder> = (v) =>
  v.strictObject({
    ...repositoryFields(v),
    ids: v.pipe(v.array(text(v)), v.minLength(1, "expected at least one id")),
    force: flag(v),
  });

export const configureOrder: Schema<unknown, ConfigureOrder> = (v) =>
  v.strictObject({
    ...repositoryFields(v),
    schedule: v.optional(text(v)),
    verifySchedule: v.optional(text(v)),
    exclude: v.optional(v.array(text(v))),
    include: v.optional(v.array(text(v))),
    keep: v.optional(retention(v)),
    maxFreezeMs: v.optional(between(v, 1_000, dayMs)),
  });

export const restoreOrder: Schema<unknown, RestoreOrder> = (v) => {
  const absentUnlessTrue = v.pipe(
    flag(v),
    v.transform((isSet) => isSet || undefined),
  );
  return v.strictObject({
    ...backupFields(v),
    claim: v.optional(text(v)),
    namespace: v.optional(text(v)),
    as: v.optional(text(v)),
    historyOf: v.optional(text(v)),
    allowUnsound: absentUnlessTrue,
    allowMissingImages: absentUnlessTrue,
    // A master of 0.6.0 refuses an order that has this field.
    takeOver: absentUnlessTrue,
    sizes: v.optional(sizes(v)),
    classes: v.optional(texts(v)),
    skip: v.optional(v.array(text(v))),
    nodes: v.optional(texts(v)),
    replace: flag(v),
    dryRun: flag(v),
  });
};

/** A location without what its URL has before the host. */
export function withoutUser(location: string): string {
  return location.replace(/\/\/[^/]*@/, "//");
}
