import type { RiskReport } from "@revoada/fabric";
import type { ClusterTables, Instance, Load, Machine } from "../src/protocol.ts";
import {
  compareText,
  counted,
  currentFirst,
  isTroubled,
  linkTo,
  matches,
  size,
  troubledFirst,
  when,
} from "./format.ts";
import { useQuery } from "./hooks.ts";
import { IncidentList } from "./incidents.tsx";
import { type ClusterProps, Empty, Facts, Filter, Heading, LabelList, State, Table, Why } from "./parts.tsx";
import { NextLoss, RiskSummary } from "./risks.tsx";
import { Tiles } from "./tiles.tsx";

/** With more machines, only voters and the troubled get a card. */
const maxCards = 18;
const maxChips = 8;

interface Shown extends Machine {
  readonly load: Load | undefined;
  readonly instances: readonly Instance[];
  readonly risks: RiskReport | undefined;
  readonly floating: readonly string[];
  readonly volumes: ClusterTables["volumes"];
  /** If it is lost: its pods, and those that wait for its volumes. */
  readonly stuck: readonly Instance[];
}

const isLost = ({ tone }: Machine): boolean => tone === "bad";

function joined({ machines, loads, instances, addresses, volumes, summary }: ClusterTables): readonly Shown[] {
  const loadOf = Map.groupBy(loads, ({ id }) => id);
  const instancesOf = Map.groupBy(instances, ({ node }) => node);
  const volumesOf = Map.groupBy(volumes, ({ node }) => node);
  const stuckOn = (name: string): readonly Instance[] => {
    const waiting = new Set(
      volumesOf.get(name)?.flatMap(({ namespace, users }) => users.map((pod) => `${namespace}/${pod}`)),
    );
    return instances.filter(
      ({ id, node, isFinished, program }) =>
        !isFinished && program.kind !== "DaemonSet" && (node === name || waiting.has(id)),
    );
  };
  return machines.map((machine) => ({
    ...machine,
    load: machine.isAlive ? loadOf.get(machine.id)?.[0] : undefined,
    risks: machine.isAlive ? summary[0]?.risks : undefined,
    instances: instancesOf.get(machine.name) ?? [],
    volumes: volumesOf.get(machine.name) ?? [],
    stuck: isLost(machine) ? stuckOn(machine.name) : [],
    floating: addresses.filter(({ holder }) => holder === machine.name).map(({ address }) => address),
  }));
}

function Bar({ percent = 0 }: { readonly percent: number | undefined }) {
  return (
    <span class={percent >= 90 ? "bar warning" : "bar"}>
      <span style={{ width: `${percent}%` }} />
    </span>
  );
}

function Meters({ load }: { readonly load: Load | undefined }) {
  return (
    <div class="meters">
      {Object.entries({ CPU: load?.cpu, Memory: load?.memory, Disk: load?.disk }).map(([name, percent]) => (
        <div key={name}>
          {name} <b>{percent === undefined ? "–" : `${percent}%`}</b>
          <Bar percent={percent} />
        </div>
      ))}
    </div>
  );
}

function Roles({ of: { role, replica, isLeader, version } }: { readonly of: Machine }) {
  return (
    <span class="chips">
      {isLeader && <span class="tag leader">leader</span>}
      <span class={role === "master" ? "tag accent" : "tag"}>{role}</span>
      {replica !== "none" && <span class={replica === "voter" ? "tag accent" : "tag"}>{replica}</span>}
      {version && (
        <span class="tag" title="Release">
          {version}
        </span>
      )}
    </span>
  );
}

function ProgramChips({ of: { instances, isAlive } }: { readonly of: Shown }) {
  const active = instances.filter(({ tone, isFinished }) => tone !== "idle" && !isFinished).toSorted(troubledFirst);
  const programs = [...Map.groupBy(active, ({ program }) => program.id)];
  return (
    <div class="chips programs">
      {programs.slice(0, maxChips).map(([id, [worst, ...others]]) => (
        <a key={id} class={`chip dot ${isAlive ? worst?.tone : "idle"}`} href={linkTo("programs", id)}>
          {worst?.program.name}
          {others.length > 0 && ` ×${others.length + 1}`}
        </a>
      ))}
      {programs.length > maxChips && <span class="chip">+{programs.length - maxChips}</span>}
    </div>
  );
}

function Stuck({ on: { stuck, volumes } }: { readonly on: Shown }) {
  const programs = new Map(stuck.map(({ program }) => [program.id, program.name]));
  const groups = {
    "Stuck here": [...programs].map(([id, name]) => ({ id, name, href: linkTo("programs", id) })),
    "Data here": volumes.map(({ id }) => ({ id, name: id, href: linkTo("volumes") })),
  };
  return (
    <>
      {Object.entries(groups)
        .filter(([, items]) => items.length > 0)
        .map(([title, items]) => (
          <div key={title} class="chips">
            <small>{title}</small>
            {items.slice(0, maxChips).map(({ id, name, href }) => (
              <a key={id} class="chip dot bad" href={href}>
                {name}
              </a>
            ))}
            {items.length > maxChips && <span class="chip">+{items.length - maxChips}</span>}
          </div>
        ))}
    </>
  );
}

function Card({ machine }: { readonly machine: Shown }) {
  return (
    <article class={`machine panel ${machine.tone}`} aria-label={machine.name}>
      <div class="spread">
        <h3>
          <a href={linkTo("machines", machine.name)}>{machine.name}</a>
        </h3>
        <State of={machine} />
      </div>
      <div class="spread">
        <Roles of={machine} />
        <code class="muted">
          {[...machine.addresses, ...machine.floating.map((one) => `${one} (floating)`)].join(", ")}
        </code>
      </div>
      {isLost(machine) && <Stuck on={machine} />}
      <Why text={machine.why} />
      {machine.isAlive && <Meters load={machine.load} />}
      {!isLost(machine) && <ProgramChips of={machine} />}
      <NextLoss machine={machine.name} report={machine.risks} isBrief />
    </article>
  );
}

function Cell({ machine: { name, role, state, tone, load, instances } }: { readonly machine: Shown }) {
  const usage = load ? `, CPU ${load.cpu}%, memory ${load.memory}%` : "";
  return (
    <a
      class={`cell ${tone}`}
      href={linkTo("machines", name)}
      title={`${name}: ${state} ${role}, ${counted(instances.length, "pod")}${usage}`}
    >
      <span class="dot">{name}</span>
      <Bar percent={load?.cpu} />
      <Bar percent={load?.memory} />
    </a>
  );
}

function Zones({ machines }: { readonly machines: readonly Shown[] }) {
  const sorted = machines.toSorted(
    (one, other) => compareText(one.zone, other.zone) || compareText(one.name, other.name),
  );
  const isFew = machines.length <= maxCards;
  const isTroubleRare = machines.filter(isTroubled).length <= maxCards;
  const hasCard = (one: Shown): boolean => isFew || one.replica === "voter" || (isTroubleRare && isTroubled(one));
  if (machines.length === 0) return <Empty>No machine matches.</Empty>;
  return (
    <>
      {!isFew && <p class="muted">Small tiles show CPU and memory. Open one, or filter, to see more.</p>}
      <div class="zones" style={{ "--name-length": Math.max(...machines.map(({ name }) => name.length)) }}>
        {[...Map.groupBy(sorted, ({ zone }) => zone)].map(([zone, members]) => (
          <section key={zone}>
            <h2 class="spread">
              {zone}{" "}
              <small>
                {members.filter(({ isAlive }) => isAlive).length} of {members.length} up
              </small>
            </h2>
            <div class="cards">
              {members.filter(hasCard).map((one) => (
                <Card key={one.id} machine={one} />
              ))}
            </div>
            <div class="cells">
              {members
                .filter((one) => !hasCard(one))
                .map((one) => (
                  <Cell key={one.id} machine={one} />
                ))}
            </div>
          </section>
        ))}
      </div>
    </>
  );
}

function wordsOf({
  name,
  zone,
  role,
  replica,
  state,
  version,
  isLeader,
  addresses,
  floating,
  instances,
}: Shown): readonly string[] {
  const programs = instances.map(({ program }) => program.name);
  return [name, zone, role, replica, state, version, isLeader ? "leader" : "", ...addresses, ...floating, ...programs];
}

export function Machines({ cluster, summary }: ClusterProps) {
  const [query, setQuery] = useQuery();
  return (
    <>
      <Tiles cluster={cluster} summary={summary} />
      <IncidentList incidents={cluster.incidents} summary={summary} isBrief />
      <Heading title="Machines">
        <Filter label="Filter by name, role or program" value={query} onChange={setQuery} />
      </Heading>
      {summary.risks && <RiskSummary report={summary.risks} />}
      <Zones machines={joined(cluster).filter((machine) => matches(query, wordsOf(machine)))} />
    </>
  );
}

export function MachineDetails({ cluster, summary, id }: ClusterProps & { readonly id: string }) {
  const machine = joined(cluster).find(({ name }) => name === id);
  if (machine === undefined) return <Empty>The cluster has no such machine.</Empty>;
  const { load } = machine;
  const incidents = cluster.incidents.filter(({ nodes }) => nodes.some(({ name }) => name === id));
  return (
    <>
      <Heading title={machine.name}>
        <State of={machine} />
        <Roles of={machine} />
      </Heading>
      {isLost(machine) && <Stuck on={machine} />}
      <Why text={machine.why} />
      <NextLoss machine={machine.name} report={machine.risks} />
      <Facts
        of={{
          Zone: machine.zone,
          Addresses: machine.addresses.join(", "),
          "Floating addresses": machine.floating.join(", "),
          Size: load && `${counted(load.cores, "core")}, ${size(load.memoryBytes)}`,
          Version: machine.version,
          Id: <code title={machine.id}>{machine.id.slice(0, 12)}</code>,
          Load: load && <Meters load={load} />,
        }}
      />
      <LabelList labels={machine.labels} />
      <h2>Programs</h2>
      <Table
        rows={machine.instances.toSorted(currentFirst)}
        empty="No programs on this machine."
        columns={{
          Program: ({ program }) => <a href={linkTo("programs", program.id)}>{program.name}</a>,
          State: (one) => (
            <>
              <State of={one} />
              <Why text={one.why} />
            </>
          ),
          Namespace: ({ program }) => program.namespace,
          Instance: ({ name }) => name,
          Restarts: ({ restarts }) => restarts,
          Created: ({ createdMs }) => when(createdMs),
        }}
      />
      {incidents.length > 0 && <h2>What happened</h2>}
      <IncidentList incidents={incidents} summary={summary} />
    </>
  );
}
