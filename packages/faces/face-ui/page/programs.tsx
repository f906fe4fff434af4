import type { ClusterTables, EventTables, Instance, Program } from "../src/protocol.ts";
import { compareText, counted, currentFirst, isTroubled, linkTo, matches, troubledFirst, when } from "./format.ts";
import { useQuery, useTables } from "./hooks.ts";
import { Logs } from "./logs.tsx";
import {
  type ClusterProps,
  Empty,
  Facts,
  Filter,
  Heading,
  LabelList,
  MachineLink,
  State,
  Table,
  Why,
} from "./parts.tsx";

interface Shown extends Program {
  readonly instances: readonly Instance[];
  readonly machines: readonly string[];
}

function joined(cluster: ClusterTables): readonly Shown[] {
  const instancesOf = Map.groupBy(cluster.instances, ({ program }) => program.id);
  return cluster.programs.map((program) => {
    const instances = (instancesOf.get(program.id) ?? []).toSorted(currentFirst);
    const machines = new Set(
      instances.flatMap(({ node, tone, isFinished }) => (node === "" || isFinished || tone === "idle" ? [] : node)),
    );
    const cause = isTroubled(program) && instances.find(({ tone, why }) => tone !== "good" && why)?.why;
    return {
      ...program,
      instances,
      machines: [...machines].toSorted(compareText),
      restarts: program.restarts ?? instances.reduce((sum, { restarts }) => sum + restarts, 0),
      why: [...new Set([program.why, cause])].filter(Boolean).join(" · "),
    };
  });
}

const kindOf = ({ face, kind }: Program): string =>
  face === "kubernetes" ? kind : `${face === "nomad" ? "Nomad" : face} ${kind}`;
const readyOf = ({ ready, wanted }: Program): string | undefined => (wanted ? `${ready}/${wanted}` : undefined);

export function Programs({ cluster }: ClusterProps) {
  const [query, setQuery] = useQuery();
  const rows = joined(cluster).filter(({ id, state, machines }) => matches(query, [id, state, ...machines]));
  return (
    <>
      <Heading title="Programs">
        <Filter label="Filter by name, kind or state" value={query} onChange={setQuery} />
      </Heading>
      <Table
        rows={rows.toSorted(troubledFirst)}
        empty={query === "" ? "There are no programs that your roles let you list." : "No program matches."}
        columns={{
          Name: ({ id, name }) => <a href={linkTo("programs", id)}>{name}</a>,
          State: (one) => (
            <>
              <State of={one} />
              <Why text={one.why} />
            </>
          ),
          Kind: kindOf,
          Namespace: ({ namespace }) => namespace,
          Ready: readyOf,
          Restarts: ({ restarts }) => restarts,
          Machines: ({ machines }) => (machines.length > 2 ? counted(machines.length, "machine") : machines.join(", ")),
        }}
      />
    </>
  );
}

function Events({ program }: { readonly program: string }) {
  const { tables } = useTables<EventTables>(`events?${new URLSearchParams({ program })}`);
  return (
    <Table
      rows={(tables?.events ?? []).toSorted((one, other) => other.timeMs - one.timeMs)}
      empty={tables ? "There are no recent events that your roles let you list." : "Loading…"}
      step={10}
      columns={{
        Reason: ({ reason, isWarning }) => <State of={{ state: reason, tone: isWarning ? "warning" : "idle" }} />,
        Message: ({ message }) => message,
        About: ({ about }) => about,
        Time: ({ timeMs }) => when(timeMs),
      }}
    />
  );
}

export function ProgramDetails({ cluster, summary, id }: ClusterProps & { readonly id: string }) {
  const program = joined(cluster).find((one) => one.id === id);
  if (program === undefined) return <Empty>This program is gone, or your roles do not let you list it.</Empty>;
  const { instances } = program;
  return (
    <>
      <Heading title={program.name}>
        <State of={program} />
      </Heading>
      <Why text={program.why} />
      <Facts
        of={{
          Kind: kindOf(program),
          Namespace: program.namespace,
          Ready: readyOf(program),
          Restarts: program.restarts,
        }}
      />
      <LabelList labels={{ ...instances[0]?.labels, ...program.labels }} />
      <h2>{program.face === "nomad" ? "Allocations" : "Pods"}</h2>
      <Table
        rows={instances}
        empty="None at the moment."
        step={10}
        columns={{
          Name: ({ name }) => name,
          State: (one) => (
            <>
              <State of={one} />
              <Why text={one.why} />
            </>
          ),
          Machine: ({ node }) => <MachineLink name={node} summary={summary} />,
          Address: ({ address }) => address,
          Restarts: ({ restarts }) => restarts,
          Created: ({ createdMs }) => when(createdMs),
        }}
      />
      <Logs instances={instances} />
      <h2>Events</h2>
      <Events program={id} />
    </>
  );
}
