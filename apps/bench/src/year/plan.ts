/** The events of a year, from a seed. Pure. */
import { type SeededRandom, seededRandom } from "@revoada/fabric/memory";

export const eventKinds = [
  "edit",
  "update",
  "misspelt-image",
  "bad-update",
  "rollback",
  "undo",
  "stop",
  "backup",
  "restore",
  "plug",
  "blackout",
  "cut",
  "switch",
  "reboot",
  "reboot-all",
  "full-disk",
  "runaway",
  "new-address",
  "new-router",
  "replacement",
  "upgrade",
] as const;

export type EventKind = (typeof eventKinds)[number];

/** Those on standby volumes. They have a history, and outlast their machine. */
export const movableApps = ["photos", "notes", "sensors"] as const;
export const appNames: readonly [...typeof movableApps, "recipes"] = [...movableApps, "recipes"];

export type AppName = (typeof appNames)[number];

export interface YearEvent {
  readonly kind: EventKind;
  /** The app that it changes, or whose machine it strikes. */
  readonly app: AppName;
  /** It begins as soon as the apps answer after the last one, while copies and votes may still be missing. */
  readonly isAtOnce: boolean;
  /** For a restore: it takes the oldest backup instead of the latest. */
  readonly isOldest?: boolean;
}

/** The settings of {@link planYear}. */
export interface PlanOptions {
  readonly seed: number;
  readonly events: number;
  /** Only episodes with one of these kinds are played. Default: all. */
  readonly only?: readonly EventKind[] | undefined;
}

/** Events of one app that belong together. */
type Episode = readonly YearEvent[];

/** The kinds that need a whole cluster: they refuse to begin, or would lose the only copy. */
const patientKinds: ReadonlySet<EventKind> = new Set(["backup", "reboot-all", "replacement", "upgrade"]);

function episode(app: AppName, ...kinds: readonly EventKind[]): Episode {
  return kinds.map((kind, place) => ({ kind, app, isAtOnce: place > 0 && !patientKinds.has(kind) }));
}

/** Each year has these. */
function fixedEpisodes(random: SeededRandom): readonly Episode[] {
  const any = (...kinds: readonly EventKind[]): Episode => episode(random.pick(appNames), ...kinds);
  const movable = (...kinds: readonly EventKind[]): Episode => episode(random.pick(movableApps), ...kinds);
  return [
    movable("update", "plug"),
    // Its updates move a tag.
    episode("photos", "backup", "update", "restore"),
    any("restore", "edit").map((event) => (event.kind === "restore" ? { ...event, isOldest: true } : event)),
    movable("update", "replacement", "rollback"),
    movable("bad-update", "cut"),
    movable("edit", "rollback", "undo"),
    // The pool that the restore has replaced is still there.
    movable("restore", "reboot-all"),
    any("full-disk", "update"),
    movable("runaway"),
    // It stays down, so that a message is due.
    episode("recipes", "plug"),
    // Its data comes from a backup.
    episode("recipes", "replacement"),
    ...(["misspelt-image", "stop", "blackout", "switch", "reboot"] as const).map((kind) => any(kind)),
    ...(["new-address", "new-router"] as const).map((kind) => any(kind)),
  ];
}

/** These fill the year. None is a backup, so that retention keeps the one of the earlier release. */
function furtherEpisodes(random: SeededRandom): readonly Episode[] {
  const movable = (...kinds: readonly EventKind[]): Episode => episode(random.pick(movableApps), ...kinds);
  return [
    ...(["edit", "update", "restore"] as const).map((kind) => episode(random.pick(appNames), kind)),
    ...(["bad-update", "plug", "cut", "reboot"] as const).map((kind) => movable(kind)),
    movable("restore", "plug"),
    movable("update", "rollback"),
    movable("edit", "plug", "rollback"),
  ];
}

/** On the earlier release, with only what that had. */
function opening(random: SeededRandom): Episode {
  const kinds = random.shuffle<EventKind>(["edit", "update", "plug"]).slice(random.below(3));
  return [...random.shuffle<EventKind>([...kinds, "backup"]), "upgrade" as const].flatMap((kind) =>
    episode(random.pick(movableApps), kind),
  );
}

/** A year without the upgrade begins on the present release. With the default of 40 events, it has every kind. */
export function planYear({ seed, events, only = eventKinds }: PlanOptions): readonly YearEvent[] {
  const random = seededRandom(seed);
  const isWanted = (one: Episode): boolean => one.some(({ kind }) => only.includes(kind));
  const start = only.includes("upgrade") ? opening(random) : episode("photos", "backup");
  const episodes = fixedEpisodes(random).filter(isWanted);
  for (let room = events - start.length - episodes.flat().length; room > 0;) {
    const fitting = furtherEpisodes(random).filter((one) => isWanted(one) && one.length <= room);
    if (fitting.length === 0) break;
    const further = random.pick(fitting);
    episodes.push(further);
    room -= further.length;
  }
  const hurry = (event: YearEvent): YearEvent =>
    !patientKinds.has(event.kind) && random.chance(0.3) ? { ...event, isAtOnce: true } : event;
  return [...start, ...random.shuffle(episodes).flat().map(hurry)].slice(0, events);
}
