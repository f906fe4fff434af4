import { userDirectories } from "@revoada/workload/internal/controller";
import { directories, type Settings } from "../unit-file/settings.ts";

const lasting = ["StateDirectory", "LogsDirectory", "ConfigurationDirectory"] as const;

/** Where a unit has its files if it ran as `nobody`, the default user of earlier releases. These paths contain the user's id. */
export function formerDirectoriesOf(settings: Readonly<Settings>): readonly string[] {
  const places = userDirectories({ uid: "65534", home: undefined, hasRuntimeDirectory: false });
  const own = lasting.flatMap((key) => settings[key].map((path) => `${places[directories[key]]}/${path}`));
  const working = settings.WorkingDirectory.replace(/^-/, "");
  return working.startsWith("/") ? [...own, working] : own;
}
