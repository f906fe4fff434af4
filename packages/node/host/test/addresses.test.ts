import { virtualClock } from "@revoada/fabric/memory";
import { describe, expect, test } from "vitest";
import { advertisedAddresses, cachedHostAddresses } from "../src/peers/addresses.ts";

describe("a node's advertised address", () => {
  const hosts = (): readonly string[] => ["10.0.0.7", "[2001:db8::7]"];

  test("defaults to the listen address", () => {
    expect(advertisedAddresses(undefined, ["127.0.0.1:7400"], hosts)).toEqual(["127.0.0.1:7400"]);
    expect(advertisedAddresses("node.example:7400", ["0.0.0.0:7400"], hosts)).toEqual(["node.example:7400"]);
  });

  test("has the bound port if any port was requested", () => {
    expect(advertisedAddresses("node.example:0", ["127.0.0.1:41234"], hosts)).toEqual(["node.example:41234"]);
    expect(advertisedAddresses("node.example:7000", ["127.0.0.1:41234"], hosts)).toEqual(["node.example:7000"]);
  });

  test("names the host's addresses where it listens on all of them", () => {
    expect(advertisedAddresses(undefined, ["0.0.0.0:7400"], hosts)).toEqual(["10.0.0.7:7400"]);
    expect(advertisedAddresses(undefined, ["[::]:7400"], hosts)).toEqual(["10.0.0.7:7400", "[2001:db8::7]:7400"]);
    expect(advertisedAddresses(undefined, ["0.0.0.0:7400"], () => [])).toEqual(["127.0.0.1:7400"]);
  });

  test("follows a change of the host's addresses after a second", () => {
    const clock = virtualClock();
    let current = ["10.0.0.7"];
    const cached = cachedHostAddresses(clock, () => current);
    cached();
    current = ["10.0.0.8"];
    expect(cached()).toEqual(["10.0.0.7"]);
    clock.advance(1_000);
    expect(cached()).toEqual(["10.0.0.8"]);
  });
});
