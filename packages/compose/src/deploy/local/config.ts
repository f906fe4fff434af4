import type { ComposeProject } from "../../types.ts";

/** What the deployer reads of Compose's output. */
interface Config {
  readonly name: string;
  readonly volumes?: Readonly<Record<string, { readonly name?: string }>>;
  readonly services?: Readonly<Record<string, ServiceConfig>>;
}

export interface ServiceConfig {
  readonly image?: string;
  readonly entrypoint?: readonly string[] | null;
  readonly hostname?: string;
  readonly build?: unknown;
  readonly volumes?: readonly { readonly type: string; readonly source?: string; readonly target: string }[];
  readonly depends_on?: Readonly<Record<string, unknown>>;
  readonly network_mode?: string;
  readonly deploy?: object;
}

export function configOf({ config }: ComposeProject): Config {
  return config as Config;
}
