import { expect, test } from "vitest";
import { cniSetting } from "../src/setup/containerd.ts";

const runtime = '[plugins."io.containerd.cri.v1.runtime".cni]';

test.each([
  ["1.6.20~ds1", "# version = 2\ndisabled_plugins = []", "[plugins.cri.cni]", 'bin_dir = "/cni"'],
  ["1.7.24~ds1", "version = 2", '[plugins."io.containerd.grpc.v1.cri".cni]', 'bin_dir = "/cni"'],
  ["v2.4.4", "version = 2", '[plugins."io.containerd.grpc.v1.cri".cni]', 'bin_dir = "/cni"'],
  ["2.1.9+unknown", "", runtime, 'bin_dirs = ["/cni"]'],
  ["v2.0.5", "version = 3", runtime, 'bin_dir = "/cni"'],
  ["2.1.9+unknown", "# mine\nversion=3", runtime, 'bin_dirs = ["/cni"]'],
  ["v2.4.4", "version = 4", runtime, 'bin_dirs = ["/cni"]'],
])("containerd %s with the settings %j finds its plugins by %s %s", (release, config, section, line) => {
  expect(cniSetting(config, release, "/cni")).toEqual({ section, line });
});
