/**
 * Turns unit files into catalog objects, for `revoada apply` and `revoada delete`.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
import { InvalidValueError, type ListedKind as FaceKind, type ResourceReview } from "@revoada/fabric";
import type { KubernetesObject } from "@revoada/workload/objects";
import { fileObject, group, maxFileBytes } from "./names.ts";
import { privilegesOf, readDefinition, type SourceFile } from "./unit-file/definition.ts";
import { droppedSettings, droppedSettingsError } from "./unit-file/dropped-settings.ts";
import { rootWarnings } from "./unit-file/sandbox.ts";
import { isTemplate, isUnitName, templateOf, withInstance } from "./unit-file/unit-name.ts";

const pathPattern =
  /(?:^|\/)([^/]+\.(?:service|timer|target|socket|path)|(?:[^/]+\.)?(?:service|timer|target|socket|path)\.d\/[^/]+\.conf)$/;

/** True for a unit file of a supported type, and for a drop-in such as `web.service.d/10-port.conf`. */
export function isUnitFile(path: string): boolean {
  return pathPattern.test(path);
}

function partsOf(path: string): { relative: string; unit: string } {
  const relative = pathPattern.exec(path)?.[1] ?? "";
  const owner = relative.replace(/\.d\/.*/s, "");
  return { relative, unit: owner.includes(".") ? owner : `any.${owner}` };
}

/** The path within a unit directory, and the name of a unit to which the file applies. */
function locate(path: string): { relative: string; unit: string } {
  const { relative, unit } = partsOf(path);
  if (isUnitName(unit)) return { relative, unit: isTemplate(unit) ? withInstance(unit, "i") : unit };
  throw new InvalidValueError("unit file", path, "a name such as web.service, made of letters, digits and :_.-@\\");
}

/** The object that stores a file as it was written. Throws `FABRIC_INVALID_VALUE` for an invalid name or more than 64 KiB. */
export function objectsOfFile(path: string, text: string): KubernetesObject[] {
  const bytes = Buffer.byteLength(text);
  if (bytes > maxFileBytes) throw new InvalidValueError(path, bytes, `at most ${maxFileBytes} bytes`);
  return [fileObject(`lib/${locate(path).relative}`, { text })];
}

/** Lines that will be ignored, settings that are not enforced or need root, and why the unit will not load without a drop-in. */
export function warningsOfFile(path: string, text: string): string[] {
  const { relative, unit } = locate(path);
  const { warnings, error, loadState, settings, ...definition } = readDefinition(unit, [{ path, text }]);
  const notEnforced = definition.notEnforced.filter((entry) => !entry.startsWith(privilegesOf));
  const all = new Set(warnings);
  if (notEnforced.length > 0) all.add(`${path}: not enforced: ${notEnforced.join(", ")}`);
  if (unit.endsWith(".service") && settings.Manager === "cluster")
    for (const warning of rootWarnings(settings)) all.add(`${path}: ${warning}`);
  if (relative.includes("/")) return [...all];
  if (error !== undefined) all.add(error).add(`${path}: the unit cannot be started (${loadState})`);
  if (loadState === "masked") all.add(`${path}: the file is empty, which masks the unit`);
  return [...all];
}

/** The cluster cannot read a limit that is a share of the machine, but a host's systemd gets the line as it is. */
const relativeLimit = /Failed to parse (Memory\w+|TasksMax)=[\d.]+%,/;

/** Refuses a file with a line that would be ignored, or a setting that is not enforced. `others` may hand its unit to the host, or turn a setting off. */
export function reviewFile(file: SourceFile, others: readonly SourceFile[]): ResourceReview {
  const { path, text } = file;
  const { unit } = locate(path);
  const alone = readDefinition(unit, [file]);
  const rank = (one: SourceFile): string => partsOf(one.path).relative;
  const names = [partsOf(path).unit, templateOf(unit)];
  const ofUnit = [file, ...others.filter((one) => names.includes(partsOf(one.path).unit))];
  const whole = readDefinition(
    unit,
    ofUnit.toSorted((one, other) => (rank(one) < rank(other) ? -1 : 1)),
  );
  const notEnforced = alone.notEnforced.filter((entry) => whole.notEnforced.includes(entry));
  const unenforced = droppedSettingsError({ notEnforced });
  const remedy = unit.endsWith(".service") ? ", or set Manager=host under [X-Revoada]" : "";
  const holds = (warning: string): boolean => whole.settings.Manager === "cluster" || !relativeLimit.test(warning);
  const errors = [
    ...alone.warnings
      .filter(holds)
      .map((warning) => warning.replace(/[,.] ignoring(?: line)?/i, "").replace(/\.$/, "")),
    ...(unenforced === undefined ? [] : [`${unenforced}. Remove them${remedy}`]),
  ];
  if (errors.length > 0) return { error: errors.join("; "), warnings: [] };
  const isSettled = droppedSettings(alone).length > 0;
  return {
    warnings: warningsOfFile(path, text)
      .filter(holds)
      .filter((warning) => !isSettled || !warning.includes(": not enforced: ")),
  };
}

/** How `revoada get` lists a kind. */
interface ListedKind extends FaceKind {
  readonly columns: readonly { readonly name: string; readonly cell: (object: object) => string }[];
}

function listed(kind: string, part: string, fields: readonly string[]): ListedKind {
  const columns = fields.map((field) => ({
    name: field.toUpperCase(),
    cell: (object: object) => (object as Record<string, Record<string, string>>)[part]?.[field] ?? "",
  }));
  return { group, kind, plural: `${kind.toLowerCase()}s`, shortNames: [], isNamespaced: false, columns };
}

/** The kinds of this face that people list. */
export const kinds: readonly ListedKind[] = [
  listed("UnitFile", "spec", ["path", "link"]),
  listed("Unit", "status", ["load", "active", "sub", "node", "pod"]),
];
