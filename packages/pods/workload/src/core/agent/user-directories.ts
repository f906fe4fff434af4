/** What decides where a user's programs keep their files. */
export interface UserPlaces {
  readonly uid: string;
  /** Undefined if it is no directory. */
  readonly home: string | undefined;
  /** True if `/run/user/UID` exists. */
  readonly hasRuntimeDirectory: boolean;
}

/** Stands in for the home and runtime directories of a user who has none. */
export function scratchDirectoryOf(uid: string): string {
  return `/var/tmp/revoada-units-${uid}`;
}

/** A user's runtime, state, cache, log and configuration directories, by their specifiers in systemd.unit(5). */
export function userDirectories({ uid, home, hasRuntimeDirectory }: UserPlaces): Readonly<Record<string, string>> {
  if (uid === "0") return { t: "/run", S: "/var/lib", C: "/var/cache", L: "/var/log", E: "/etc" };
  const scratch = scratchDirectoryOf(uid);
  const base = home === undefined || home === "/" ? scratch : home;
  return {
    t: hasRuntimeDirectory ? `/run/user/${uid}` : `${scratch}/run`,
    S: `${base}/.local/state`,
    C: `${base}/.cache`,
    L: `${base}/.local/state/log`,
    E: `${base}/.config`,
  };
}
