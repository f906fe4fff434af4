/** Which architectures a machine runs. The names are Go's, as in images. */

/** By Node's name for the machine's architecture. */
const native: Readonly<Record<string, readonly string[]>> = {
  x64: ["amd64", "386"],
  arm64: ["arm64", "arm"],
};

/** The field `e_machine` of an ELF header, as its two bytes. */
const elfMachines: Readonly<Record<string, readonly string[]>> = {
  amd64: ["3e00"],
  386: ["0300", "0600"],
  arm64: ["b700"],
  arm: ["2800"],
  riscv64: ["f300"],
  ppc64le: ["1500"],
  s390x: ["0016"],
  mips64le: ["0800"],
  loong64: ["0201"],
};

/** Also true if either name is unknown. */
export function isNative(architecture: string, machine: string): boolean {
  return architecture === "" || architecture === "unknown" || (native[machine]?.includes(architecture) ?? true);
}

/** True if this entry of binfmt_misc runs the architecture's programs in a container. Without the flag F, the kernel would look for the emulator in the image. */
export function emulates(entry: string, architecture: string): boolean {
  const machine = /^magic 7f454c46[\da-f]{28}([\da-f]{4})/m.exec(entry)?.[1] ?? "";
  const isUsable = entry.startsWith("enabled") && /^flags: .*F/m.test(entry);
  return isUsable && (elfMachines[architecture]?.includes(machine) ?? false);
}
