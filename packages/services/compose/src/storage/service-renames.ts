/** A renamed service keeps its anonymous volumes and its settings. Where a rename is only likely, the user decides. */
import { shellWord } from "@revoada/utils";
import type { Service } from "../project.ts";
import {
  askedRenames,
  definitionOf,
  type History,
  isLeftAlone,
  ofImage,
  renameKeys,
  renameVolumes,
  retire,
  serviceOfVolume,
  splitSite,
} from "./history.ts";

const repositoryIn = (definition = ""): string => definition.split(" ")[0] ?? "";
const serviceOfFlag = (path: string): string | undefined => /^services\.(.+)\.[^.]+$/.exec(path)?.[1];

const flagsOf = ({ record }: History, service: string): readonly string[] =>
  [...record.flags.keys()].filter((path) => serviceOfFlag(path) === service);

const volumesOf = ({ record }: History, service: string): readonly string[] =>
  [...record.places.keys()].filter((volume) => serviceOfVolume(volume) === service);

/** What only this service has, in words. Empty if nothing would be lost with it. */
function belongingsOf(history: History, service: string): string {
  // Once the image's volumes are known, each has a place of its own.
  const isKnown = history.record.imageVolumes.has(service);
  const volumes = volumesOf(history, service).filter((volume) => !isKnown || !volume.endsWith(ofImage));
  const settings = flagsOf(history, service).map((path) => `--${path.slice(path.lastIndexOf(".") + 1)}`);
  const data = volumes.map((volume) => (volume.endsWith(ofImage) ? "any VOLUME of its image" : `the volume ${volume}`));
  return [...data, ...settings].join(", ");
}

function forget(history: History, service: string): void {
  const { record } = history;
  for (const volume of volumesOf(history, service)) retire(history, volume);
  for (const path of flagsOf(history, service)) record.flags.delete(path);
  for (const map of [record.services, record.imageVolumes, record.nodes]) map.delete(service);
}

/** Whether the name has come or gone, or now stands for another program. */
function hasChangedHands({ record, services }: History, name: string): boolean {
  const service = services.get(name);
  const before = record.services.get(name);
  if (service === undefined || before === undefined) return true;
  return before !== "" && repositoryIn(before) !== repositoryIn(definitionOf(service));
}

/** Old names whose definition is now that of exactly one other service, which no other old one had. */
function certainRenames(history: History, asked: ReadonlyMap<string, string>): ReadonlyMap<string, string> {
  const isOpen = (name: string): boolean => hasChangedHands(history, name);
  const arrived = [...history.services.values()].filter(
    ({ name }) => isOpen(name) && !isLeftAlone(history, name) && ![...asked.values()].includes(name),
  );
  const left = [...history.record.services].filter(
    ([name]) => isOpen(name) && !asked.has(name) && !history.options.inactive?.includes(name),
  );
  const renames = new Map<string, string>();
  for (const [definition, [first, ...others]] of Map.groupBy(left, ([, one]) => one)) {
    const [heir, ...rivals] = arrived.filter((service) => definitionOf(service) === definition);
    if (first && heir && others.length + rivals.length === 0) renames.set(first[0], heir.name);
  }
  return renames;
}

/** Whether `service` may be what `old` was. */
function mayContinue(history: History, old: string, service: Service): boolean {
  const { record, services } = history;
  const before = record.services.get(old);
  const now = definitionOf(service);
  const namesake = services.get(old);
  if (service === namesake || record.services.get(service.name) === now) return false;
  if (namesake !== undefined && definitionOf(namesake) === before) return false;
  if (before === now) return true;
  if (!hasChangedHands(history, old) || !hasChangedHands(history, service.name)) return false;
  const isSameProgram = before === "" || repositoryIn(before) === repositoryIn(now);
  return isSameProgram || (namesake === undefined && flagsOf(history, old).length > 0);
}

function refuseDoubtful(history: History, renames: ReadonlyMap<string, string>): void {
  const { record, services, report } = history;
  const taken = new Set(renames.values());
  const candidates = [...services.values()].filter(({ name }) => !taken.has(name) && !isLeftAlone(history, name));
  for (const old of record.services.keys()) {
    if (renames.has(old) || history.options.inactive?.includes(old)) continue;
    const belongings = belongingsOf(history, old);
    const heir = belongings === "" ? undefined : candidates.find((service) => mayContinue(history, old, service));
    if (heir === undefined) continue;
    const otherwise = services.has(old)
      ? `--rename ${shellWord(old)}=${shellWord(old)}`
      : `--abandon ${shellWord(old)}`;
    report.refuse(
      `service ${old}`,
      `has ${belongings}, and may now be called ${heir.name}. If so, pass --rename ${shellWord(old)}=${shellWord(heir.name)}; if not, ${otherwise}`,
    );
  }
}

function apply(history: History, renames: ReadonlyMap<string, string>): void {
  const { record, report } = history;
  for (const [from, to] of renames) {
    if (from === to) continue;
    const belongings = belongingsOf(history, from);
    if (belongings !== "") report.warn(`service ${to}`, `was called ${from}, and keeps ${belongings}`);
    if (isLeftAlone(history, from))
      report.refuse(`service ${to}`, `was called ${from}, which would stay. Run up for all services`);
    if (!renames.has(to)) forget(history, to);
    record.needsVersion2 = true;
  }
  const rename = (service: string): string => renames.get(service) ?? service;
  renameVolumes(record, (volume) => {
    const service = serviceOfVolume(volume);
    return service === undefined ? volume : rename(service) + volume.slice(service.length);
  });
  renameKeys(record.flags, (path) => path.replace(/(?<=^services\.).+(?=\.[^.]+$)/, rename));
  for (const map of [record.services, record.imageVolumes, record.nodes]) renameKeys(map, rename);
  for (const mounts of [record.mounts, record.formerMounts])
    renameKeys(mounts, (site) => `${rename(splitSite(site).service)}:${splitSite(site).target}`);
}

/** Returns the names of `--abandon` that have meant a service. With `isRepeated`, a swap has been made already. */
export function followServices(history: History, isRepeated: boolean): readonly string[] {
  const { record, services, options } = history;
  const asked = new Map(
    askedRenames(history).filter(
      ([from, to]) => record.services.has(from) && services.has(to) && !(isRepeated && services.has(from)),
    ),
  );
  const abandoned = (options.flags?.abandon ?? []).filter((name) => record.services.has(name) && !services.has(name));
  for (const service of abandoned) forget(history, service);
  const renames = new Map([...asked, ...certainRenames(history, asked)]);
  refuseDoubtful(history, renames);
  apply(history, renames);
  for (const old of record.services.keys())
    if (!services.has(old) && !isLeftAlone(history, old) && belongingsOf(history, old) === "") forget(history, old);
  return abandoned;
}
