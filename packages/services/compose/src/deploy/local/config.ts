import type { ComposeProject } from "../../types.ts";

/** What the deployer reads of Compose's output. */
interface Config {
  readonly name: string;
  readonly volumes?: Readonly<Record<string, { readonly name?: string }>>;
  readonly services?: Readonly<Record<string, ServiceConfig>>;
  readonly jobs?: Readonly<Record<string, ServiceConfig>>;
}

export interface ServiceConfig {
  readonly image?: string;
  readonly entrypoint?: readonly string[] | null;
  readonly hostname?: string;
  readonly build?: unknown;
  readonly volumes?: readonly { readonly type: string; readonly source?: string; readonly target: string }[];
  readonly depends_on?: Readonly<Record<string, { readonly condition?: string; readonly required?: boolean }>>;
  readonly network_mode?: string;
  readonly deploy?: object;
  readonly profiles?: readonly string[];
  /** Only a job has them. */
  readonly triggers?: { readonly manual?: boolean; readonly schedule?: readonly unknown[] };
}

/** Reads Compose's output, with the jobs among its `services`. */
export function configOf({ config }: Pick<ComposeProject, "config">): Config {
  const { services, jobs } = config as Config;
  return { ...(config as Config), services: { ...services, ...jobs } };
}
