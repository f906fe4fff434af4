import { describe, expect, test } from "vitest";
import { createLogger } from "../src/daemon/logger.ts";
import { captureIo } from "./helpers.ts";

describe("logs", () => {
  test("are JSON lines with level, time, message and fields, from the level that was asked for", () => {
    const io = captureIo();
    const logger = createLogger(io, "info", { node: "a" }).child({ layer: "raft" });
    logger.debug("not this");
    logger.info("elected", { term: 3 });
    const [line, ...rest] = io.err().trimEnd().split("\n");
    expect(rest).toEqual([]);
    expect(JSON.parse(line ?? "")).toEqual({
      level: "info",
      time: expect.stringMatching(/^\d{4}-\d\d-\d\dT/),
      node: "a",
      layer: "raft",
      term: 3,
      msg: "elected",
    });
  });

  test("follow a change of level, including child loggers", () => {
    const io = captureIo();
    const logger = createLogger(io, "info");
    const child = logger.child({ layer: "raft" }).child({ group: 1 });
    logger.setLevel("debug");
    child.debug("one");
    logger.setLevel("silent");
    child.error("two");
    logger.setLevel("error");
    child.warn("three");
    child.error("four");
    const said = io
      .err()
      .trimEnd()
      .split("\n")
      .map((line) => (JSON.parse(line) as { readonly msg: string }).msg);
    expect(said).toEqual(["one", "four"]);
  });

  test("never show a secret", () => {
    const io = captureIo();
    createLogger(io, "info").info("x", { token: "rvd1abc", peer: { seed: "s3cret" } });
    expect(io.err()).not.toMatch(/rvd1abc|s3cret/);
  });

  test("are one readable line each on a terminal, whatever the fields hold", () => {
    const io = captureIo({ isTerminal: true, environment: { NO_COLOR: "1" } });
    createLogger(io, "info").warn("peer is odd", { name: "a\nb\u001B[2J", list: [1] });
    expect(io.err()).toMatch(/^\d\d:\d\d:\d\d\.\d{3} warn {2}peer is odd name=a b \[2J list=\[1\]\n$/);
  });
});
