import type { Spend } from "@revoada/format/internal/hcl";
import { builtins } from "./builtins.ts";
import { Execution } from "./execute.ts";
import { helpers } from "./helpers.ts";
import { lookups, type TemplateSources } from "./lookups.ts";
import { parseTemplate } from "./parse.ts";
import { type Delimiters, TemplateError } from "./scan.ts";

export { MissingDependency, type TemplateSources } from "./lookups.ts";

/** The settings of a `template` block that affect rendering. */
export interface TemplateOptions extends Delimiters {
  readonly errorOnMissingKey?: boolean;
  /** A budget that several templates share. */
  readonly spend?: Spend;
}

const consulFunctions =
  /^(?:key(?:Exists|OrDefault)?|ls|safeLs|tree|safeTree|services?|nodes?|connect|datacenters|ca(?:Leaf|Roots)|peerings|partitions)$/;
const vaultFunctions = /^(?:secrets?|pkiCert)$/;
const noSources: TemplateSources = { env: {}, nowMs: 0, services: () => [], variables: () => [], file: () => "" };

/** Renders a template. Throws {@link MissingDependency} if it has to wait, and an error with the line if it is wrong. */
export function renderTemplate(text: string, sources: TemplateSources, options: TemplateOptions = {}): string {
  return prepare(text, sources, options).run();
}

/** Throws for a syntax error or a function that is not available. */
export function checkTemplate(text: string, options: TemplateOptions = {}): void {
  prepare(text, noSources, options);
}

function prepare(text: string, sources: TemplateSources, options: TemplateOptions): Execution {
  const templates = parseTemplate(text, options);
  const functions = { ...builtins, ...helpers, ...lookups(sources) };
  const execution = new Execution(templates, functions, options.errorOnMissingKey ?? false, options.spend);
  for (const [name, line] of templates.calls) {
    if (consulFunctions.test(name))
      throw new TemplateError(line, `function "${name}" needs Consul, which is not supported`);
    if (vaultFunctions.test(name))
      throw new TemplateError(line, `function "${name}" needs Vault, which is not supported`);
    if (!execution.defines(name)) throw new TemplateError(line, `function "${name}" not defined`);
  }
  return execution;
}
