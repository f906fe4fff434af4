/** Building blocks of pod runtimes: log files, frame streams, mounts, port forwarding and the session deadline. */
export {
  isMemoryMount,
  isOwnMount,
  isWithin,
  type MountEntry,
  mountMemory,
  parseMountTable,
  resolveMountSource,
  unmountMemory,
} from "@revoada/fabric/internal/node";
export { type PinnedPath, pinPath, removeTree } from "@revoada/fabric/runtime";
export { mountsBelow, runTool, unmountBelow } from "./child-tools.ts";
export { exitFrame, FrameQueue, queuedStream } from "./frame-stream.ts";
export { openLog, readLog, type RunEnd } from "./log-reader.ts";
export { isGroupPaused, pauseGroup, pauseMarker, resumeGroup } from "./pause.ts";
export { forwardTo } from "./port-forward.ts";
export { killBeforeEndMs, machineTime, Session, type SessionTime, termBeforeEndMs } from "./session.ts";
export { askWitness, Witness, type WitnessAnswer, type WitnessedNode } from "./witness.ts";
