/** The part of SPDY/3.1 that Kubernetes uses for exec, attach and port-forward: frames and headers, for both sides. */
export { controlFrame, dataFrames, finFlag, finFrame, frameTypes, readFrames, type SpdyFrame } from "./frames.ts";
export { SpdyHeaderCodec, type SpdyHeaders, storedHeaders } from "./headers.ts";
