import { statSync } from "node:fs";
import { resolve } from "node:path";
import type { ProgramSpec } from "@revoada/workload/internal/controller";
import { hostPlaceholder, type ProcessConfig } from "../config/process-config.ts";
import { containerName } from "../objects.ts";
import { CommandError } from "./machine.ts";

/** What the runtime starts for a process. */
export function programSpec(config: ProcessConfig, group: string, nodeName: string): ProgramSpec {
  const { directory, user, umask, stopAsGroup } = config;
  const onNode = (text: string): string => text.replaceAll(hostPlaceholder, nodeName);
  return {
    name: containerName,
    command: config.command.map(onNode),
    environment: {
      SUPERVISOR_ENABLED: "1",
      SUPERVISOR_PROCESS_NAME: config.name,
      SUPERVISOR_GROUP_NAME: group,
      ...Object.fromEntries(Object.entries(config.environment).map(([key, value]) => [key, onNode(value)])),
    },
    ...(directory === undefined ? {} : { workingDirectory: onNode(directory) }),
    stdin: true,
    process: {
      mergeStderr: config.redirectStderr,
      stopAsGroup,
      ...(user === undefined ? {} : { user }),
      ...(umask === undefined ? {} : { umask }),
    },
  };
}

/** Explains `RUNTIME_COMMAND_NOT_FOUND` with supervisord's distinctions. */
export function commandError({ command: [file = ""], workingDirectory = "/" }: ProgramSpec): CommandError {
  const found = file.includes("/") ? statSync(resolve(workingDirectory, file), { throwIfNoEntry: false }) : undefined;
  if (found === undefined) return new CommandError("NO_FILE", `can't find command '${file}'`);
  return new CommandError(
    "NOT_EXECUTABLE",
    `command at '${file}' is ${found.isDirectory() ? "a directory" : "not executable"}`,
  );
}
