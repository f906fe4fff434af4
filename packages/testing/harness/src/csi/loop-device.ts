import { open } from "node:fs/promises";
import { runTool } from "@revoada/utils/runtime";

/** One node's access to an image. The kernel frees it once it is closed and unmounted, even if this process is killed. */
export interface LoopDevice {
  readonly path: string;
  close(): Promise<void>;
}

export async function openLoopDevice(image: string): Promise<LoopDevice> {
  const path = (await runTool(["losetup", "--find", "--show", image])).trim();
  const handle = await open(path);
  // For an open device, this only sets the flag that frees it at the last close.
  await runTool(["losetup", "--detach", path]);
  return { path, close: () => handle.close() };
}

/**
 * Makes all further I/O of a device fail, even while it is mounted, by moving its offset to the end of what a file can hold. No tool does
 * that, hence the calls of LOOP_GET_STATUS64 and LOOP_SET_STATUS64: see loop(4).
 */
export async function revoke({ path }: LoopDevice): Promise<void> {
  const script = `open(my $device, "<", $ARGV[0]) or die $!; my $info = "\\0" x 232; ioctl($device, 0x4C05, $info) or die $!;
    substr($info, 24, 8) = pack("Q", ~0 >> 1); ioctl($device, 0x4C04, $info) or die $!`;
  await runTool(["perl", "-e", script, path]);
}
