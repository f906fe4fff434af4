/** For Revoada's own packages: what a command needs, which loads little. Any release may change it. */
export {
  volumeConvert,
  volumeDiscard,
  volumeFailover,
  volumeHistory,
  volumeRollback,
  volumeSnapshot,
  volumeVerify,
} from "../methods.ts";
