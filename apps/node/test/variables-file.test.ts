import { expect, test } from "vitest";
import { parseVariables } from "../src/cli/variables-file.ts";
import { textOf } from "../src/config/text-file.ts";

const read = (text: string) => parseVariables(textOf(Buffer.from(text), "dns.env"), "dns.env");

test.for([
  ["KEY=value # comment", "value"],
  ["KEY=value\t# it's a 'comment'", "value"],
  ["KEY=a#b", "a#b"],
  ["KEY=#a #b", "#a"],
  ["KEY=two words  ", "two words"],
  ["KEY=a=$b\\c", "a=$b\\c"],
  ['KEY="a # b"', "a # b"],
  ['KEY="a # b" # the "token"', "a # b"],
  ["KEY='a # \\\"b' # it's", 'a # \\"b'],
  ['KEY="a\\" #\\\\ \\$b \\n"', 'a" #\\ $b \\n'],
  ['KEY="{"a": "b #"}" # JSON', '{"a": "b #"}'],
  ['KEY="" # empty', ""],
  ["  export  KEY=value # comment", "value"],
  ["\uFEFF# first\r\n\r\nKEY='value' # comment\r\n", "value"],
] as const)("%j gives the value %j", ([text, value]) => {
  expect(read(text)).toEqual({ KEY: value });
});

test.for(["secret", "KEY=", "KEY= # secret", "MY KEY=secret"])("%j is refused by its line, and not quoted", (line) => {
  expect(() => read(`# first\n${line}`)).toThrow(/^dns.env:2: expected NAME=VALUE$/);
});

test("the variables of a container may be empty", () => {
  expect(parseVariables("A=\nB=a#b", "run.env", { allowsEmpty: true })).toEqual({ A: "", B: "a#b" });
});
