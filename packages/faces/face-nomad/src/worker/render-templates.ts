// Renders all templates of a task, on the agent's thread or on one of its own.
import { realpathSync } from "node:fs";
import { Budget, spend } from "@revoada/format";
import type { Fields } from "../decode.ts";
import type { Template } from "../job/types.ts";
import { digest } from "../names.ts";
import type { Variable } from "../state/records.ts";
import { parseEnvironment } from "../template/environment.ts";
import type { TemplateService } from "../template/lookups.ts";
import { MissingDependency, renderTemplate, type TemplateSources } from "../template/render.ts";
import { AllocationDirectory } from "./directory.ts";
import { resolvePath, type TaskPaths } from "./task-paths.ts";

/** For all templates of a task together. A step also stands for 32 bytes of output. */
const maxSteps = 2_000_000;
const maxVariables = 10_000;

/** A template. A final one was rendered once and for all. */
export type PendingTemplate = Template & { readonly isFinal: boolean };

export interface Output {
  readonly text: string;
  readonly digest: string;
}

export interface Rendered {
  /** In the order of the templates. */
  readonly outputs: readonly Output[];
  readonly environment: Fields<string>;
}

/** {@link TemplateSources} as data, which can be sent to a thread. */
export interface SourceSnapshot extends Pick<TemplateSources, "env" | "nowMs"> {
  readonly services: readonly TemplateService[];
  readonly variables: readonly Variable[];
  readonly directory: string;
  readonly paths: TaskPaths;
}

export function renderAll(templates: readonly PendingTemplate[], sources: TemplateSources): Rendered {
  const budget = new Budget(maxSteps, "rendering the task's templates");
  const textOf = (template: PendingTemplate): string => {
    if (template.isFinal) return template.Envvars ? sources.file(template.DestPath) : "";
    return renderTemplate(template.EmbeddedTmpl || sources.file(template.SourcePath), sources, {
      left: template.LeftDelim,
      right: template.RightDelim,
      errorOnMissingKey: template.ErrMissingKey,
      spend: (steps) => budget.spend(steps),
    });
  };
  const environment = new Map<string, string>();
  const outputs = templates.map((template) => {
    const text = textOf(template);
    spend(2_000 + (template.Envvars ? 8 * text.length : 0));
    if (template.Envvars) for (const [name, value] of parseEnvironment(text)) environment.set(name, value);
    if (environment.size > maxVariables) throw new Error(`the templates set more than ${maxVariables} variables`);
    return { text, digest: digest(text) };
  });
  return { outputs, environment: Object.fromEntries(environment) };
}

/** Returns a missing dependency, because an error loses its class between threads. */
export function renderSnapshot(
  templates: readonly PendingTemplate[],
  snapshot: SourceSnapshot,
): Rendered | { readonly missing: string } {
  // Fails for an allocation that was removed while this waited, instead of creating its directory again.
  const directory = new AllocationDirectory(realpathSync(snapshot.directory));
  try {
    return renderAll(templates, {
      ...snapshot,
      services: () => snapshot.services,
      variables: () => snapshot.variables,
      file: (path) => directory.readText(resolvePath(path, snapshot.paths)),
    });
  } catch (error) {
    if (error instanceof MissingDependency) return { missing: error.message };
    throw error;
  }
}
