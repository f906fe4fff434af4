import { FabricError } from "@revoada/fabric";
import { describe, expect, test } from "vitest";
import { exitCodeOf } from "../src/cli/exit-codes.ts";
import { painter, renderError, renderFacts, renderTable, renderValue } from "../src/cli/output.ts";
import { renderCommandHelp, renderOverview } from "../src/cli/help.ts";
import { commands } from "../src/cli/commands.ts";
import { renderFrame } from "../src/cli/commands/status.ts";
import { ResourceTable } from "../src/cli/resource-table.ts";
import { captureIo } from "./helpers.ts";

const plain = painter(captureIo().stdout, {});

describe("a table", () => {
  test("aligns its columns and ends no line with blanks", () => {
    expect(
      renderTable(
        ["KIND", "NAME"],
        [
          ["ConfigMap", "a"],
          ["Pod", ""],
        ],
        plain,
      ),
    ).toBe("KIND       NAME\nConfigMap  a\nPod\n");
  });

  test("lets a cell that is too long for its column move only its own row", () => {
    const rows = [
      ["running", "80"],
      ["waiting for node a", "5432"],
    ];
    expect(renderTable(["STATUS", "PORTS"], rows, plain, { STATUS: 10 })).toBe(
      "STATUS   PORTS\nrunning  80\nwaiting for node a  5432\n",
    );
  });

  test("shows untrusted text as one line without control characters", () => {
    const row = ["a\nb\u001B[2Jc", "d"];
    expect(renderTable(["NAME", "X"], [row], plain)).toBe("NAME      X\na b [2Jc  d\n");
  });

  test("aligns by visible width, ignoring colour codes", () => {
    const paint = painter(captureIo({ isTerminal: true }).stdout, {});
    const text = renderTable(["A", "B"], [[{ text: "ok", style: "green" }, "1"]], paint);
    expect(text.split("\n")[1]).toBe("\u001B[32mok\u001B[39m  1");
  });
});

test("facts are printed one per line with aligned labels", () => {
  expect(
    renderFacts(
      [
        ["node", "a"],
        ["cluster", { text: "b", style: "red" }],
      ],
      plain,
    ),
  ).toBe("node     a\ncluster  b\n");
});

describe("colours", () => {
  test("are shown only on a terminal, and never with NO_COLOR or a dumb terminal", () => {
    const terminal = captureIo({ isTerminal: true }).stdout;
    expect(painter(terminal, {})("red", "x")).toBe("\u001B[31mx\u001B[39m");
    expect(painter(terminal, { NO_COLOR: "1" })("red", "x")).toBe("x");
    expect(painter(terminal, { TERM: "dumb" })("red", "x")).toBe("x");
    expect(painter(captureIo().stdout, {})("red", "x")).toBe("x");
  });
});

describe("a value for programs", () => {
  const value = { name: "a", list: [1, null], bytes: new Uint8Array([1, 2, 3]) };

  test("is JSON or YAML, bytes being base64", () => {
    expect(JSON.parse(renderValue(value, "json"))).toEqual({ name: "a", list: [1, null], bytes: "AQID" });
    expect(renderValue(value, "yaml")).toBe("name: a\nlist:\n  - 1\n  - null\nbytes: AQID\n");
  });
});

describe("a failure", () => {
  test("is one line with its code, whatever its message holds", () => {
    expect(renderError(new FabricError("RAFT_NO_QUORUM", "no leader\nfor 600 ms"), undefined)).toBe(
      "error RAFT_NO_QUORUM: no leader for 600 ms\n",
    );
  });

  test("is one JSON object where JSON is asked for", () => {
    const error = new FabricError("RAFT_NO_QUORUM", "no leader", { retryable: true });
    expect(JSON.parse(renderError(error, "json"))).toEqual({
      error: { code: "RAFT_NO_QUORUM", message: "no leader", retryable: true },
    });
  });

  test("has an exit code that depends on the kind of failure", () => {
    const codes = [
      "CLI_UNKNOWN_FLAG",
      "NODE_UNREACHABLE",
      "FACE_RESOURCE_NOT_FOUND",
      "RAFT_OUTCOME_UNKNOWN",
      "FACE_CONFLICT",
      "ATTEST_KEY_INVALID",
      "DISK_IO",
    ];
    expect(codes.map((code) => exitCodeOf(new FabricError(code, "x")))).toEqual([2, 3, 4, 5, 6, 2, 1]);
    expect(exitCodeOf(new Error("x"))).toBe(1);
  });
});

describe("a picture that is shown again and again", () => {
  /** The screen after these frames, which only home the cursor, write and erase. */
  const shownAfter = (frames: readonly string[]): readonly string[] => {
    const screen: string[] = [];
    for (const frame of frames) {
      // oxlint-disable-next-line no-control-regex
      const [picture = "", below] = frame.replaceAll(/\u001B\[(?:\?7[lh]|H)/g, "").split("\u001B[J");
      expect(below).toBe("");
      const lines = picture.split("\n");
      for (const [row, line] of lines.entries()) {
        const text = line.replace("\u001B[K", "");
        screen[row] = line.endsWith("\u001B[K") ? text : text + (screen[row] ?? "").slice(text.length);
      }
      screen.length = lines.length - 1;
    }
    return screen;
  };

  test("fully erases a longer predecessor", () => {
    const frames = ["condition  degraded, read-write\nlog\nlast\n", "condition  healthy\nlog\n"];
    expect(shownAfter(frames.map((text) => renderFrame(text, 24)))).toEqual(["condition  healthy", "log"]);
  });

  test("never scrolls the terminal, and reports how much was cut off", () => {
    const text = Array.from({ length: 10 }, (_, index) => `line ${index + 1}\n`).join("");
    expect(shownAfter([renderFrame(text, 11)])).toHaveLength(10);
    expect(shownAfter([renderFrame(text, 5)])).toEqual(["line 1", "line 2", "line 3", "… 7 more lines"]);
    expect(shownAfter([renderFrame(text, 1)])).toEqual(["… 10 more lines"]);
  });
});

describe("help", () => {
  const all = (width?: number): readonly string[] => [
    renderOverview(commands, false, width),
    renderOverview(commands, true, width),
    ...commands.map((command) => renderCommandHelp(command, width)),
  ];

  test("wraps to the terminal width at word boundaries", () => {
    const isLong = (line: string): boolean => line.length > 80 && !/^ +\S+$|^ {2}\S|^Usage: /.test(line);
    expect(all(80).flatMap((text) => text.split("\n").filter(isLong))).toEqual([]);
  });

  test("has the same text at any width", () => {
    const words = (text: string): readonly string[] => text.split(/\s+/);
    for (const width of [20, 80, 200]) expect(all(width).map(words)).toEqual(all().map(words));
  });
});

test("tables with more rows than a call has arguments are rendered", () => {
  const names = Array.from({ length: 150_000 }, (_, index) => `n${index}`);
  const rows = names.map((name) => [name, "1"]);
  expect(renderTable(["NAME", "N"], rows, (_, text) => text).slice(0, 22)).toBe("NAME     N\nn0       1\n");
  const table = new ResourceTable({
    known: { kind: "A", groups: [] },
    isWide: false,
    withNamespace: false,
    nowMs: () => 0,
  });
  const resources = names.map((name) => ({ cells: [name, "1"], notes: "" }));
  expect([...table.print(resources)].join("").slice(0, 31)).toBe("NAME      REVISION\nn0        1\n");
});
