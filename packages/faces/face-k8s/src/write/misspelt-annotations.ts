/** A misspelt annotation of ours would be ignored, and its owner would rely on it. */
import { isRecord, suggest } from "@revoada/utils";
import { at, type KubeObject } from "../api/object.ts";

const prefix = "revoada.dev/";
/** Those that people write by hand, except `fencing`, which is too near to some that controllers write. */
const names = [
  "backup",
  "backup-after",
  "backup-before",
  "backup-container",
  "backup-exclude",
  "backup-freeze",
  "backup-include",
  "dns-aliases",
  "dns-scopes",
  "docker-options",
  "forward-without-local-pod",
  "independent-volumes",
  "match-both-days",
  "public-address",
  "publish-started",
  "resume-after-seconds",
  "singleton",
  "singleton-group",
  "skip-overlaps",
  "start-after",
];

/** The objects themselves, and the templates in them. */
function holdersOf(object: unknown): readonly unknown[] {
  if (!isRecord(object)) return [];
  const templates = ["template", "jobTemplate", "volumeClaimTemplates"].flatMap((key) => at(object, "spec", key));
  return [object, ...templates.flatMap(holdersOf)];
}

/** One text for each annotation that is nearly one of ours. */
export function misspeltAnnotations(object: KubeObject): readonly string[] {
  const keys = holdersOf(object).flatMap((holder) => Object.keys(at(holder, "metadata", "annotations") ?? {}));
  return [...new Set(keys)].flatMap((key) => {
    const name = key.slice(prefix.length);
    const meant = key.startsWith(prefix) && !names.includes(name) ? suggest(name, names) : undefined;
    return meant === undefined ? [] : `nothing reads the annotation ${key}; did you mean ${prefix}${meant}?`;
  });
}
