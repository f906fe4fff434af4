/** For Revoada's own packages: the wire format, which the native face also speaks between nodes. Any release may change it. */
export {
  FaceDuplicateResourceError,
  FaceNotRunningError,
  FaceProtocolError,
  OutcomeUnknownError,
} from "./face-errors.ts";
export { FrameReader, maxFrameBytes, preface } from "./socket/frame-reader.ts";
export { FramedSocket } from "./socket/framed-socket.ts";
export { maxSocketPathBytes } from "./socket/socket-path.ts";
export { parseAnswer, writeVerbs } from "./wire/answer.ts";
export { decodeWire } from "./wire/decode.ts";
export { compact, encodeWire } from "./wire/encode.ts";
export { carriedError, type Failure, failureOf } from "./wire/failure.ts";
export {
  inPieces,
  isUnaryVerb,
  parseChunk,
  parseRevisions,
  parseWatchEvent,
  runUnary,
  runWatch,
  unaryVerbs,
  watchParameters,
} from "./wire/verbs.ts";
