import { runOneOff, type RunOptions } from "@revoada/compose/internal/deploy";
import type { Invocation } from "../cli/command.ts";
import { readInput } from "../cli/files.ts";
import { attach } from "../cli/remote-terminal.ts";
import { parseVariables } from "../cli/variables-file.ts";
import { textOf } from "../config/text-file.ts";
import { CliValueError } from "../errors.ts";
import { flagsOf } from "./flags.ts";
import { findProgram, nameOf, withTarget } from "./open-project.ts";
import { processOf, variablesOf } from "./process-flags.ts";

const maxVariablesBytes = 1_048_576;
const wordPart = /'([^']*)'|"((?:[^"\\]|\\.)*)"|\\(.)|([^\s'"\\]+)/gs;

/** Splits a text into words as a shell does, but expands nothing. */
function wordsOf(text: string): readonly string[] {
  const word = new RegExp(`(?:${wordPart.source})+`, "gs");
  if (text.replaceAll(word, "").trim() !== "")
    throw new CliValueError(`--entrypoint: a quote is not closed in ${JSON.stringify(text)}`);
  return (text.match(word) ?? []).map((one) =>
    one.replaceAll(
      wordPart,
      (_all, single?: string, double?: string, escaped?: string, plain?: string) =>
        single ?? double?.replaceAll(/\\(["\\$`])/g, "$1") ?? escaped ?? plain ?? "",
    ),
  );
}

function pairsOf(texts: readonly string[]): Record<string, string> {
  return Object.fromEntries(texts.map((text) => [text.split("=", 1).join(""), /=(.*)/s.exec(text)?.[1] ?? ""]));
}

async function variablesOfFiles(invocation: Invocation): Promise<Record<string, string>> {
  const variables = {};
  for (const file of invocation.values("env-from-file")) {
    const text = textOf(await readInput(invocation, file, maxVariablesBytes), file);
    Object.assign(variables, parseVariables(text, file, { allowsEmpty: true }));
  }
  return variables;
}

/** In Compose, `--volume` mounts a path of the caller's machine. */
function checkVolumes(invocation: Invocation): void {
  const mount = invocation.values("volume").find((text) => !/:[a-z-]+=/.test(text));
  if (mount === undefined) return;
  const remedy = "Add the volume to the file, copy with revoada compose cp, or pipe the data through the command";
  throw new CliValueError(
    `--volume ${mount}: the container runs in the cluster, away from this machine's files. ${remedy}`,
  );
}

async function optionsOf(invocation: Invocation): Promise<RunOptions> {
  checkVolumes(invocation);
  const [service = "", ...command] = invocation.arguments;
  const entrypoint = invocation.value("entrypoint");
  const { tty, ...others } = processOf(invocation);
  if (others.directory?.startsWith("/") === false)
    throw new CliValueError(`--workdir: expected an absolute path, got ${JSON.stringify(others.directory)}`);
  return {
    service,
    command,
    tty,
    ...others,
    entrypoint: entrypoint === undefined ? undefined : wordsOf(entrypoint),
    name: invocation.value("name"),
    variables: { ...(await variablesOfFiles(invocation)), ...pairsOf(variablesOf(invocation)) },
    labels: pairsOf(invocation.values("label")),
    addedCapabilities: invocation.values("cap-add"),
    droppedCapabilities: invocation.values("cap-drop"),
    removes: invocation.has("rm"),
    flags: flagsOf(invocation),
    adopts: invocation.has("adopt"),
    noDeps: invocation.has("no-deps"),
    pull: invocation.value("pull") === "always" ? "always" : "missing",
    removesOrphans: invocation.has("remove-orphans"),
    attach: invocation.has("detach") ? undefined : (stream) => attach(invocation.io, stream, { stdin: true, tty }),
  };
}

/** `revoada compose run`. */
export async function run(invocation: Invocation): Promise<number | undefined> {
  const options = await optionsOf(invocation);
  const program = await findProgram(invocation);
  const project = await program.project();
  const { name, exitCode } = await withTarget(invocation, nameOf(project), (target) =>
    runOneOff(target, program, project, options),
  );
  if (exitCode === undefined) invocation.io.stdout.write(`${name}\n`);
  return exitCode;
}
