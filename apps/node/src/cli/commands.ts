import { renderCompletion, shells, type Shell } from "./completion.ts";
import type { CommandSpec } from "./command.ts";
import { addressCommands } from "./commands/addresses.ts";
import { applyCommand } from "./commands/apply.ts";
import { appCommands } from "./commands/apps.ts";
import { auditCommands } from "./commands/audit.ts";
import { backupCommands } from "./commands/backup.ts";
import { callCommand } from "./commands/call.ts";
import { chainArchiveCommand } from "./commands/chain-archive.ts";
import { chainConvertCommand, chainExportCommand } from "./commands/chain-export.ts";
import { chainShowCommand } from "./commands/chain.ts";
import { chainCheckpointCommand, chainProveCommand } from "./commands/chain-prove.ts";
import { chainVerifyCommand } from "./commands/chain-verify.ts";
import { chainCosignCommand, chainPendingCommand } from "./commands/cosign.ts";
import { composeExportCommand } from "./commands/compose-export.ts";
import { composeCommands } from "./commands/compose.ts";
import { composeLifeCommands } from "./commands/compose-life.ts";
import { configCommands } from "./commands/config.ts";
import { dfCommand } from "./commands/df.ts";
import { doctorCommand } from "./commands/doctor.ts";
import { dutyListCommand } from "./commands/duties.ts";
import { formationExplainCommand, formationProposeCommand, formationSwitchCommand } from "./commands/formation.ts";
import { keyCreateCommand, keyRotateCommand } from "./commands/key.ts";
import { identityCommand, versionCommand } from "./commands/local.ts";
import { leaseCommands } from "./commands/leases.ts";
import { contentCommands } from "./commands/content.ts";
import { credentialCommands } from "./commands/credentials.ts";
import { imageCommands } from "./commands/image.ts";
import { incidentsCommand } from "./commands/incidents.ts";
import { riskCommands } from "./commands/risk.ts";
import { kubeconfigCommand } from "./commands/kubeconfig.ts";
import { networkCommands } from "./commands/network.ts";
import { networkPolicyCommands } from "./commands/network-policy.ts";
import { leaveCommand, nodeRemoveCommand, nodeRestrictCommand } from "./commands/node.ts";
import { operatorCommands } from "./commands/operator.ts";
import { recoverCommand } from "./commands/recover.ts";
import { deleteCommand } from "./commands/delete.ts";
import { describeCommand } from "./commands/describe.ts";
import { httpsCommands } from "./commands/https.ts";
import { notifyCommands } from "./commands/notify.ts";
import { rebootCommands } from "./commands/reboot.ts";
import { encryptionCommands } from "./commands/encryption.ts";
import { execCommand } from "./commands/exec.ts";
import { getCommand } from "./commands/get.ts";
import { listCommand, watchCommand } from "./commands/list.ts";
import { logsCommand } from "./commands/logs.ts";
import { manifestCommand } from "./commands/manifest.ts";
import { serviceInstallCommand, serviceRemoveCommand, serviceUpgradeCommand } from "./commands/service.ts";
import { initCommand, joinCommand } from "./commands/setup.ts";
import { snapshotListCommand, snapshotRestoreCommand, snapshotSaveCommand } from "./commands/snapshot.ts";
import { reloadCommand } from "./commands/reload.ts";
import { resetCommand } from "./commands/reset.ts";
import { formationCommand, healthCommand, statusCommand } from "./commands/status.ts";
import { strategyApplyCommand, strategyShowCommand } from "./commands/strategy.ts";
import { systemctlCommand } from "./commands/systemctl.ts";
import { tokenCommands } from "./commands/tokens.ts";
import { uiCommand } from "./commands/ui.ts";
import { upCommand } from "./commands/up.ts";
import { volumeCommands } from "./commands/volume.ts";
import { waitCommand } from "./commands/wait.ts";
import { walCommands } from "./commands/wal.ts";
import { whatIfCommand } from "./commands/what-if.ts";
import { exitCodes } from "./exit-codes.ts";
import { formatNames } from "./file-formats.ts";
import { kindNames } from "./kinds.ts";
import { formatFlag } from "./manifests.ts";
import { pluginsOf } from "./plugins.ts";

const completionCommand: CommandSpec = {
  path: ["completion"],
  summary: "print a completion script for a shell",
  arguments: [{ name: "SHELL", required: true, choices: shells }],
  flags: [],
  examples: [
    { command: "source <(revoada completion bash)", meaning: "for this session" },
    { command: "revoada completion fish > ~/.config/fish/completions/revoada.fish", meaning: "for good" },
  ],
  run: async (invocation) => {
    // A shell waits for this when it starts.
    const plugins = await pluginsOf(invocation, AbortSignal.timeout(1000));
    const kinds = await kindNames(plugins);
    const format = { ...formatFlag, choices: formatNames(plugins) };
    const all = commands.map((one) => ({
      ...one,
      flags: one.flags.map((flag) => (flag === formatFlag ? format : flag)),
    }));
    invocation.io.stdout.write(renderCompletion(invocation.arguments[0] as Shell, all, kinds));
    return exitCodes.ok;
  },
};

/** Every command. `help-groups.ts` gives each first word its place in the help. */
export const commands: readonly CommandSpec[] = [
  initCommand,
  joinCommand,
  doctorCommand,
  upCommand,
  statusCommand,
  uiCommand,
  healthCommand,
  waitCommand,
  whatIfCommand,
  ...appCommands,
  ...riskCommands,
  incidentsCommand,
  formationCommand,
  formationExplainCommand,
  formationProposeCommand,
  formationSwitchCommand,
  strategyShowCommand,
  strategyApplyCommand,
  dutyListCommand,
  ...composeCommands,
  ...composeLifeCommands,
  composeExportCommand,
  applyCommand,
  getCommand,
  listCommand,
  describeCommand,
  logsCommand,
  execCommand,
  deleteCommand,
  watchCommand,
  ...contentCommands,
  ...imageCommands,
  dfCommand,
  ...volumeCommands,
  ...leaseCommands,
  snapshotSaveCommand,
  snapshotListCommand,
  snapshotRestoreCommand,
  ...backupCommands,
  ...encryptionCommands,
  ...httpsCommands,
  ...notifyCommands,
  ...rebootCommands,
  ...networkPolicyCommands,
  ...auditCommands,
  chainShowCommand,
  chainExportCommand,
  chainConvertCommand,
  chainArchiveCommand,
  chainVerifyCommand,
  chainProveCommand,
  chainCheckpointCommand,
  chainPendingCommand,
  chainCosignCommand,
  ...operatorCommands,
  ...addressCommands,
  ...networkCommands,
  kubeconfigCommand,
  manifestCommand,
  ...credentialCommands,
  systemctlCommand,
  ...tokenCommands,
  nodeRemoveCommand,
  nodeRestrictCommand,
  resetCommand,
  leaveCommand,
  reloadCommand,
  callCommand,
  serviceInstallCommand,
  serviceUpgradeCommand,
  serviceRemoveCommand,
  ...configCommands,
  keyCreateCommand,
  keyRotateCommand,
  identityCommand,
  ...walCommands,
  recoverCommand,
  completionCommand,
  versionCommand,
];
