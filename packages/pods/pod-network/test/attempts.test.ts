import { expect, test } from "vitest";
import { staleAttempts } from "../src/core/attempts.ts";
import { reservations, service } from "./objects.ts";
import { rulesOf } from "./rules.ts";

const { targets } = rulesOf(
  service("web", { type: "NodePort", ports: [{ name: "http", port: 80, nodePort: 30_000 }] }, ["10.244.1.3"]),
  service("db", { clusterIP: "None" }, ["10.244.1.4"]),
  reservations("db", "10.96.0.31"),
);

/** As `conntrack -L` prints it. Hosts with accounting add counters. */
function attempt(frontend: string, port: number, backend: string, counters = "") {
  const original = `src=192.0.2.9 dst=${frontend} sport=40000 dport=${port} ${counters}`;
  return `tcp      6 118 SYN_SENT ${original}[UNREPLIED] src=${backend} dst=192.0.2.9 sport=8080 dport=40000 ${counters}mark=0 use=1\n`;
}

test.each([
  ["a cluster IP's former backend", "10.96.0.20", 80, "10.244.1.2"],
  ["a node port's former backend", "192.0.2.1", 30_000, "10.244.1.2"],
  ["a stable address's former backend", "10.96.0.31", 5432, "10.244.1.2"],
  ["a cluster IP before it had rules", "10.96.0.20", 80, "10.96.0.20"],
])("all attempts to reach %s are forgotten by one filter", (_, frontend, port, backend) => {
  for (const counters of ["", "packets=1 bytes=60 "])
    expect(staleAttempts(attempt(frontend, port, backend, counters).repeat(2), targets)).toEqual([
      `-p tcp --state SYN_SENT --orig-dst ${frontend} --reply-src ${backend}`,
    ]);
});

test.each([
  ["a cluster IP's present backend", "10.96.0.20", 80, "10.244.1.3"],
  ["a node port's present backend", "192.0.2.1", 30_000, "10.244.1.3"],
  ["a stable address's present backend", "10.96.0.31", 5432, "10.244.1.4"],
  ["another host's port with the number of a node port", "198.51.100.7", 30_000, "198.51.100.7"],
  ["a port that another program forwards", "192.0.2.1", 8000, "172.17.0.2"],
])("an attempt to reach %s is kept", (_, frontend, port, backend) => {
  expect(staleAttempts(attempt(frontend, port, backend), targets)).toEqual([]);
});
