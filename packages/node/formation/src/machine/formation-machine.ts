import type {
  ApplyContext,
  Attestor,
  Block,
  ChainTip,
  ClusterId,
  Configuration,
  FormationCommand,
  Hash,
  NodeId,
  StoreReader,
  StoreTransaction,
  SubMachine,
} from "@revoada/fabric";
import { allowCommand, type AllowedCommand, type ChainRuleState } from "@revoada/fabric/formation";
import { afterBlock, isRecovery } from "@revoada/fabric/internal";
import { isFormed } from "@revoada/topology/internal";
import { orderedKey } from "../codec.ts";
import { checkTime } from "../time.ts";
import { decodeDecided, keepDecision } from "./decision.ts";
import { checkDeclared, checkSwitchStep } from "./declared.ts";
import { checkDrop } from "./drop.ts";
import {
  foundedState,
  loadState,
  writeCommanded,
  writeFounded,
  writeMarks,
  type FormationState,
} from "./formation-state.ts";
import { versionAfterCommand } from "./cluster-version.ts";
import { fullRightsAfterCommand, fullRightsAfterSteps } from "./full-rights.ts";
import { namesAfterCommand, namesAfterSteps } from "./names.ts";
import { ordersAfter, ordersAfterApproval } from "./orders.ts";
import { RecentShifts, type CommittedShift } from "./recent-shifts.ts";
import { MachineRefusal, readStored, settle, type CheckedCommand, type StateChange } from "./result.ts";
import { checkCosignature, checkSeal, hashAt } from "./seals.ts";
import { chargeTokens, dropTokens, writeTokens } from "./token-machine.ts";
import { trees } from "./trees.ts";

/**
 * The sub-machine of genesis, formation commands and seals.
 *
 * All checks come before the first write, so a refused command leaves nothing in the transaction, which it shares with others. The cached state
 * follows the transaction and is dropped if that is rolled back.
 */
export class FormationMachine implements SubMachine {
  readonly name = "formation";
  readonly trees: readonly string[] = [
    trees.meta,
    trees.formation,
    trees.tombstones,
    trees.decisions,
    trees.blocks,
    trees.seals,
    trees.cosignatures,
  ];
  readonly #attestor: Attestor;
  #state: FormationState | undefined;
  readonly #recent = new RecentShifts();

  constructor(attestor: Attestor) {
    this.#attestor = attestor;
  }

  /** The committed state that was applied here; undefined before genesis. */
  get state(): FormationState | undefined {
    return this.#state;
  }

  /** The shifts above a generation that were committed while this process ran, as far as they are remembered, in order. */
  shiftsAbove(generation: number): readonly CommittedShift[] {
    return this.#recent.above(generation);
  }

  /** `configuration`: the log's configuration at this entry. */
  apply(
    transaction: StoreTransaction,
    command: Uint8Array,
    context: ApplyContext,
    configuration?: Configuration,
  ): Uint8Array {
    return settle(() => this.#checkCommand(transaction, command, context, configuration));
  }

  /** As {@link apply}, for a command that comes with the decision that it carries out. */
  applyDecided(
    transaction: StoreTransaction,
    body: Uint8Array,
    context: ApplyContext,
    configuration?: Configuration,
  ): Uint8Array {
    return settle(() => {
      const { command, decision } = decodeDecided(body);
      const checked = this.#checkCommand(transaction, command, context, configuration);
      const { baseGeneration, decisionHash } = this.#attestor.openCommand(command);
      // A decision that the proposer did not sign for explains nothing.
      if (decision.length === 0 || this.#attestor.hash(decision) !== decisionHash) return checked;
      return {
        result: checked.result,
        write: () => {
          checked.write();
          keepDecision(transaction, baseGeneration, decision);
        },
      };
    });
  }

  applyGenesis(transaction: StoreTransaction, bytes: Uint8Array, clusterId: ClusterId): Uint8Array {
    return settle(() => {
      if (this.#state !== undefined) throw new MachineRefusal("CLUSTER_GENESIS_EXISTS", "the cluster has its genesis");
      const state = foundedState(this.#attestor.openGenesis(new Uint8Array(bytes)));
      if (state.genesis.clusterId !== clusterId)
        throw new MachineRefusal("CLUSTER_OTHER_GENESIS", `genesis is of cluster ${state.genesis.clusterId}`);
      return {
        result: { ok: true, generation: 0, height: 0 },
        write: () => {
          writeFounded(transaction, state);
          this.#state = state;
        },
      };
    });
  }

  applySeal(transaction: StoreTransaction, bytes: Uint8Array): Uint8Array {
    return this.#change(transaction, (state) => checkSeal(transaction, this.#attestor, state, bytes));
  }

  applyCosignature(transaction: StoreTransaction, bytes: Uint8Array): Uint8Array {
    return this.#change(transaction, (state) => checkCosignature(transaction, this.#attestor, state, bytes));
  }

  /** Keeps an operator's order until it is approved, or drops one. */
  applyOrder(transaction: StoreTransaction, body: Uint8Array, context: ApplyContext): Uint8Array {
    return this.#change(transaction, (state) => ({
      height: state.head.height,
      next: { ...state, orders: ordersAfter(this.#attestor, state, body, context) },
    }));
  }

  applyName(transaction: StoreTransaction, body: Uint8Array): Uint8Array {
    return this.#change(transaction, (state) => ({
      height: state.head.height,
      next: { ...state, names: namesAfterCommand(state.names, state.formation, body) },
    }));
  }

  /** Restricts nodes with a role limit: those that it names, and all that join later. */
  applyRights(transaction: StoreTransaction, body: Uint8Array): Uint8Array {
    return this.#change(transaction, (state) => ({
      height: state.head.height,
      next: { ...state, fullRights: fullRightsAfterCommand(state.fullRights, state.formation, body) },
    }));
  }

  /** Raises the cluster version. */
  applyVersion(transaction: StoreTransaction, body: Uint8Array): Uint8Array {
    return this.#change(transaction, (state) => ({
      height: state.head.height,
      next: { ...state, clusterVersion: versionAfterCommand(state.clusterVersion, body) },
    }));
  }

  /** Drops archived blocks, as long as enough are left for nodes that are behind. */
  applyDrop(transaction: StoreTransaction, body: Uint8Array): Uint8Array {
    return this.#change(transaction, (state) => checkDrop(transaction, this.#attestor, state, body));
  }

  committed(): void {
    this.#recent.commit();
  }

  restored(store: StoreReader): void {
    this.#recent.drop();
    this.#state = readStored("formation", () => loadState(store, this.#attestor));
  }

  /** The hash of the block at a height; undefined if there is none. */
  hashAt(store: StoreReader, height: number): Hash | undefined {
    return hashAt(store, this.#attestor, this.#require(), height);
  }

  #require(): FormationState {
    if (this.#state === undefined) throw new MachineRefusal("CLUSTER_NO_GENESIS", "the cluster has no genesis yet");
    return this.#state;
  }

  /** Applies a command that changes neither formation nor blocks. */
  #change(transaction: StoreTransaction, check: (state: FormationState) => StateChange<FormationState>): Uint8Array {
    return settle(() => {
      const state = this.#require();
      const { height, next, write } = check(state);
      return {
        result: { ok: true, generation: state.formation.generation, height },
        write: () => {
          write?.(transaction);
          writeMarks(transaction, state, next);
          this.#state = next;
        },
      };
    });
  }

  #checkCommand(
    transaction: StoreTransaction,
    bytes: Uint8Array,
    context: ApplyContext,
    configuration: Configuration | undefined,
  ): CheckedCommand {
    const state = this.#require();
    const command = this.#attestor.openCommand(bytes);
    checkEntry(command, context, configuration);
    checkDeclared(state.formation, command);
    checkTime(command.timeMs);
    const allowed = allowCommand(state, command, {
      clusterId: context.clusterId,
      checkApproval: (statement, approval) => this.#attestor.checkApproval(statement, approval),
    });
    const { steps, timeMs } = allowed;
    checkSwitchStep(state.formation, command, steps);
    const charged = chargeTokens(transaction, state.formation, steps, timeMs);
    const { blocks, rules } = this.#makeBlocks(state, allowed, bytes, context);
    const next: FormationState = {
      ...state,
      ...rules,
      sealing: allowed.sealing,
      history: blocks.at(-1)?.history ?? state.history,
      formed: state.formed || isFormed(rules.formation),
      orders: this.#ordersAfter(state, command),
      names: namesAfterSteps(state.names, steps),
      fullRights: state.fullRights && fullRightsAfterSteps(state.fullRights, state.formation, steps, charged),
    };
    return {
      result: { ok: true, generation: next.formation.generation, height: next.head.height },
      write: () => {
        for (const block of blocks) transaction.put(trees.blocks, orderedKey(block.height), block.bytes);
        writeTokens(transaction, charged);
        // Tokens from before a recovery do not name its block to newcomers, and the lost nodes may have known them.
        if (isRecovery(command)) dropTokens(transaction);
        writeCommanded(transaction, state, next);
        this.#state = next;
        this.#recent.note(steps, command);
      },
    };
  }

  #ordersAfter({ orders }: FormationState, { clusterId, transitions, approval }: FormationCommand) {
    return approval === undefined ? orders : ordersAfterApproval(this.#attestor, clusterId, orders, transitions);
  }

  /** One block per transition that changed something, and the state after the last. */
  #makeBlocks(
    state: FormationState,
    allowed: AllowedCommand,
    command: Uint8Array,
    { term, index }: ApplyContext,
  ): { readonly blocks: readonly Block[]; readonly rules: ChainRuleState } {
    const { steps, timeMs } = allowed;
    const blocks: Block[] = [];
    let previous: ChainTip = { ...state.head, history: state.history };
    let rules = pickRules(state);
    for (const [position, step] of steps.entries()) {
      const { ordinal, formation } = step;
      const ends = position === steps.length - 1 ? { after: { formation, timeMs, recoveries: state.recoveries } } : {};
      const { generation } = formation;
      const block = this.#attestor.makeBlock({ previous, generation, term, index, ordinal, command, ...ends });
      blocks.push(block);
      previous = block;
      rules = afterBlock(rules, allowed, step, { height: block.height, hash: block.hash });
    }
    return { blocks, rules };
  }
}

function pickRules({ formation, head, timeMs, sealing, recoveries, operatorSigned }: FormationState): ChainRuleState {
  return { formation, head, timeMs, sealing, recoveries, operatorSigned };
}

/** A command holds in the term of its entry only. */
function checkEntry(command: FormationCommand, context: ApplyContext, configuration: Configuration | undefined): void {
  if (isRecovery(command)) checkAlone(command.proposer, configuration);
  if (command.term === context.term) return;
  throw new MachineRefusal(
    "CLUSTER_STALE_TERM",
    `the command is of term ${command.term}, its entry of term ${context.term}`,
  );
}

/**
 * A recovery is valid only in a log whose configuration names its proposer as the only voter, which only the offline command writes. Otherwise any
 * leader could remove all other nodes with one command.
 */
function checkAlone(proposer: NodeId, configuration: Configuration | undefined): void {
  const voters = configuration?.voters ?? [];
  if (configuration?.outgoing === undefined && voters.length === 1 && voters[0]?.id === proposer) return;
  throw new MachineRefusal("CLUSTER_NOT_ALONE", `${proposer} is not the only voter of the log`);
}
