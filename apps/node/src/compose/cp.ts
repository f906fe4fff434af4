import { copyFromService, copyIntoService } from "@revoada/compose/internal/deploy";
import type { Invocation } from "../cli/command.ts";
import { numberFlag } from "../cli/commands/common.ts";
import { CliValueError } from "../errors.ts";
import { readProject, withProject } from "./open-project.ts";

/** As in Compose, a local path with a colon begins with `.` or `/`. */
function inService(word: string): { readonly service: string; readonly path: string } | undefined {
  const [, service, path] = /^([^./:][^/:]*):(.*)$/s.exec(word) ?? [];
  return service === undefined ? undefined : { service, path: path || "/" };
}

/** `revoada compose cp`. */
export async function cp(invocation: Invocation): Promise<void> {
  const { io } = invocation;
  const [source = "", destination = ""] = invocation.arguments;
  const from = inService(source);
  const to = inService(destination);
  const remote = from ?? to;
  if (remote === undefined || (from && to) || source === "" || destination === "")
    throw new CliValueError("expected SERVICE:PATH on one side, and a local path or - on the other");
  const options = {
    ...remote,
    index: numberFlag(invocation, "index", { least: 1, most: 100_000 }),
    isArchive: invocation.has("archive"),
    followsLink: invocation.has("follow-link"),
    at: invocation.value("at"),
    readProject: () => readProject(invocation),
  };
  const write = async (bytes: Uint8Array): Promise<void> => {
    io.stdout.write(bytes);
    await io.stdout.flushed?.();
  };
  await withProject(invocation, (target) => {
    if (from !== undefined) return copyFromService(target, destination === "-" ? write : destination, options);
    if (source !== "-") return copyIntoService(target, source, options);
    return copyIntoService(target, io.stdin, options).finally(io.closeStdin);
  });
}
