/** Validates orders. No error quotes a password or the value of a variable. */
import { InvalidValueError } from "@revoada/fabric";
import { dayMs, FieldReader, isRecord } from "@revoada/utils";
import { bytesOf, minStandbyBytes } from "./storage.ts";
import type {
  BackupFileOrder,
  BackupOrder,
  BackupRepository,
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

function record<T>(value: unknown, path: string, read: (fields: FieldReader) => T): T {
  const fields = new FieldReader(value ?? {}, path);
  const result = read(fields);
  fields.finish();
  return result;
}

function text(value: unknown, path: string): string {
  if (typeof value === "string" && /^[^\0]{1,8192}$/.test(value)) return value;
  throw new InvalidValueError(path, value === "" ? value : typeof value, "a text of 1 to 8192 characters without NUL");
}

function texts(value: unknown, path: string): Readonly<Record<string, string>> {
  if (!isRecord(value)) throw new InvalidValueError(path, typeof value, "an object");
  return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, text(one, `${path}.${key}`)]));
}

function textList(value: unknown, path: string): readonly string[] {
  if (!Array.isArray(value)) throw new InvalidValueError(path, typeof value, "a list");
  return value.map((one: unknown) => text(one, path));
}

function parseSizes(value: unknown, path: string): Readonly<Record<string, string>> {
  const sizes = texts(value, path);
  const bad = Object.values(sizes).find((size) => bytesOf(size) < minStandbyBytes || bytesOf(size) > 2 ** 48);
  if (bad !== undefined) throw new InvalidValueError("size", bad, "a size from 16Mi to 256Ti, such as 20Gi");
  return sizes;
}

function between(least: number, most: number): (value: unknown, path: string) => number {
  return (value, path) => {
    if (typeof value === "number" && Number.isInteger(value) && value >= least && value <= most) return value;
    throw new InvalidValueError(path, value, `a whole number from ${least} to ${most}`);
  };
}

function parseRepository(value: unknown, path: string): BackupRepository {
  return record(value, path, (fields) => {
    const location = fields.read("location", text);
    const environment = fields.optional("environment", texts);
    if (!location.startsWith("/") && !remote.test(location)) {
      const expected = "an absolute directory, or a location of restic such as s3:HOST/BUCKET or rest:https://HOST/";
      throw new InvalidValueError(fields.at("location"), withoutCredentials(location), expected);
    }
    const own = Object.keys(environment ?? {}).find((name) => ownVariables.test(name));
    if (own !== undefined)
      throw new InvalidValueError(fields.at("environment"), own, "no variable for the location or the password");
    return { location, environment, password: fields.read("password", text) };
  });
}

function parseRetention(value: unknown, path: string): ConfigureOrder["keep"] {
  return record(value, path, (fields) =>
    Object.fromEntries(
      ["last", "daily", "weekly", "monthly"].flatMap((name) => {
        const count = fields.optional(name, between(name === "last" ? 1 : 0, 10_000));
        return count === undefined ? [] : [[name, count]];
      }),
    ),
  );
}

const repositoryOf = (fields: FieldReader) => ({ repository: fields.optional("repository", parseRepository) });
const backupOf = (fields: FieldReader) => ({ ...repositoryOf(fields), id: fields.read("id", text) });

export function parseRepositoryOrder(value: unknown): RepositoryOrder {
  return record(value, "backup", repositoryOf);
}

export function parseBackupOrder(value: unknown): BackupOrder {
  return record(value, "backup", backupOf);
}

export function parseFileOrder(value: unknown): BackupFileOrder {
  return record(value, "backup", (fields) => ({
    ...backupOf(fields),
    claim: fields.read("claim", text),
    path: fields.read("path", text),
    action: fields.oneOf("action", ["list", "list-all", "fetch"]),
  }));
}

export function parseDeleteOrder(value: unknown): DeleteOrder {
  return record(value, "backup", (fields) => {
    const ids = fields.read("ids", textList);
    if (ids.length === 0) throw new InvalidValueError(fields.at("ids"), ids, "at least one id");
    return { ...repositoryOf(fields), ids, force: fields.boolean("force", false) };
  });
}

export function parseConfigureOrder(value: unknown): ConfigureOrder {
  return record(value, "backup", (fields) => ({
    ...repositoryOf(fields),
    schedule: fields.optional("schedule", text),
    verifySchedule: fields.optional("verifySchedule", text),
    exclude: fields.optional("exclude", textList),
    include: fields.optional("include", textList),
    keep: fields.optional("keep", parseRetention),
    maxFreezeMs: fields.optional("maxFreezeMs", between(1_000, dayMs)),
  }));
}

export function parseRestoreOrder(value: unknown): RestoreOrder {
  return record(value, "backup", (fields) => ({
    ...backupOf(fields),
    claim: fields.optional("claim", text),
    // Absent unless given: the master that gets the order may run an earlier release.
    namespace: fields.optional("namespace", text),
    as: fields.optional("as", text),
    historyOf: fields.optional("historyOf", text),
    allowUnsound: fields.boolean("allowUnsound", false) || undefined,
    allowMissingImages: fields.boolean("allowMissingImages", false) || undefined,
    takeOver: fields.boolean("takeOver", false) || undefined,
    sizes: fields.optional("sizes", parseSizes),
    classes: fields.optional("classes", texts),
    skip: fields.optional("skip", textList),
    nodes: fields.optional("nodes", texts),
    replace: fields.boolean("replace", false),
    dryRun: fields.boolean("dryRun", false),
  }));
}

/** A location without what its URL has before the host. */
export function withoutUser(location: string): string {
  return location.replace(/\/\/[^/]*@/, "//");
}
