/** The hashing thread. Its input arrives in a shared buffer. */
import { parentPort, workerData } from "node:worker_threads";
import { hashGroups } from "./blake3.ts";

const input = workerData as Uint8Array;

parentPort?.on("message", ([length, firstGroup]: readonly [number, number]) => {
  parentPort?.postMessage(new Uint8Array(hashGroups(input.subarray(0, length), firstGroup)), []);
});
