import type { Project } from "./project.ts";
import type { ProjectRecord } from "./record.ts";
import type { Settings } from "./settings.ts";
import type { TranslateOptions } from "./types.ts";

/** The inputs of every step of a translation. */
export interface Context extends Project {
  readonly options: TranslateOptions;
  readonly settings: Settings;
  /** That of the last `up`. The steps update it. */
  readonly record: ProjectRecord;
  /** The earlier places of the volumes that `--abandon` lets move. The record no longer has them. */
  readonly abandoned: Map<string, string>;
}
