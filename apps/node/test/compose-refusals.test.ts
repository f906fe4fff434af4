import { expect, test } from "vitest";
import { commands } from "../src/cli/commands.ts";
import { parseCommandLine } from "../src/cli/parse.ts";

const parse = (line: string) => parseCommandLine(["compose", ...line.split(" ")], commands);

test.each([
  ["-f a.yaml build --no-cache -q web", "there is no compose build: nodes build no images"],
  ["bridge convert", "revoada compose convert"],
  ["--progress plain up", "compose takes no --progress: leave it out"],
  ["run --rm -p 8080:80 web", "compose run takes no -p: a new container gets no ports"],
  ["run --service-ports web", "kubectl port-forward"],
  ["exec --privileged web sh", "Set privileged: true"],
  ["pull --dry-run", "only revoada compose up --dry-run"],
  ["constructor", "unknown command"],
])("compose %s is refused with what to do", (line, message) => {
  expect(() => parse(line)).toThrow(message);
});

test("no command both exists and is refused", () => {
  const family = commands.filter(({ path }) => path[0] === "compose");
  expect(family.map(({ path }) => path[1]).filter((name = "") => family[0]?.refusedCommands?.[name])).toEqual([]);
});

test("before run, -p names the project, and after the service all flags are the command's", () => {
  expect(parse("-p shop -f a -f b run --rm --entrypoint= web ls -p -l")).toMatchObject({
    arguments: ["web", "ls", "-p", "-l"],
    flags: new Map([
      ["project-name", ["shop"]],
      ["file", ["a", "b"]],
      ["rm", ["true"]],
      ["entrypoint", [""]],
    ]),
  });
});
