import type { ComposeProject } from "@revoada/compose";
import { ComposeProgram, type ProjectTarget } from "@revoada/compose/deploy";
import { checkDirectory } from "@revoada/compose/internal/deploy";
import { maxDocumentBytes } from "@revoada/format/internal";
import type { Invocation } from "../cli/command.ts";
import { readStdin } from "../cli/files.ts";
import { CliValueError } from "../errors.ts";
import { connectKubernetes } from "../kubernetes/connect.ts";
import { mayStoreLogin } from "./login-consent.ts";
import { callerOf, explainRefusal } from "./messages.ts";

export async function findProgram(invocation: Invocation): Promise<ComposeProgram> {
  const files = invocation.values("file");
  return ComposeProgram.find(callerOf(invocation.io), {
    files,
    input: files.includes("-") ? await readStdin(invocation, maxDocumentBytes) : undefined,
    name: invocation.value("project-name"),
    directory: invocation.value("project-directory"),
    envFiles: invocation.values("env-file"),
    profiles: invocation.values("profile"),
  });
}

export async function readProject(
  invocation: Invocation,
): Promise<{ readonly program: ComposeProgram; readonly project: ComposeProject }> {
  const program = await findProgram(invocation);
  return { program, project: await program.project() };
}

export function nameOf({ config }: ComposeProject): string {
  return (config as { readonly name: string }).name;
}

/** With a name, neither the project's files nor Compose are needed. */
async function identify(
  invocation: Invocation,
): Promise<{ readonly name: string; readonly local?: ComposeProject; readonly program?: ComposeProgram }> {
  const name = invocation.value("project-name") ?? invocation.io.environment["COMPOSE_PROJECT_NAME"];
  if (!name) {
    const program = await findProgram(invocation);
    const local = await program.summary();
    return { name: nameOf(local), local, program };
  }
  if (/^[a-z\d][a-z\d_-]*$/.test(name)) return { name };
  throw new CliValueError(`a project's name has only lower-case letters, digits, - and _, got ${JSON.stringify(name)}`);
}

/** Connects to the cluster for the time of `work`. */
export async function withTarget<T>(
  invocation: Invocation,
  name: string,
  work: (target: ProjectTarget) => Promise<T>,
): Promise<T> {
  using client = await connectKubernetes(invocation);
  const target = {
    client,
    name,
    caller: {
      ...callerOf(invocation.io, invocation.has("quiet") || invocation.has("quiet-pull")),
      mayStoreLogin: (registry: string) => mayStoreLogin(invocation, registry, name),
    },
    takesOver: invocation.has("take-over"),
  };
  return await work(target).catch((error: unknown) => explainRefusal(invocation, error));
}

/** `local` is the project whose files gave the name, if any did. Another project of that name is then refused. */
export async function withProject<T>(
  invocation: Invocation,
  work: (target: ProjectTarget, local?: ComposeProject, program?: ComposeProgram) => Promise<T>,
): Promise<T> {
  const { name, local, program } = await identify(invocation);
  return withTarget(invocation, name, async (target) => {
    if (local !== undefined) await checkDirectory(target, local);
    return work(target, local, program);
  });
}
