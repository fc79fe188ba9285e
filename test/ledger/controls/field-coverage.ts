/** Derives from record.proto what random requests must contain, and tells which of those features a command has. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Command, encodeCommand } from '../../../src/ledger/codecs/command-codec';
import { enumValuesOf, fieldsOf } from '../../support/proto-fields';
import { publishedCodec } from '../published-codec';

type Message = Readonly<Record<string, unknown>>;

/** These fields say which element of a list this is, and not what kind of element it is. */
const IDENTIFYING = /^(id|key|pattern|zone|number|leg|post_count|(debit_|credit_)?account)$/;
/** An element with more optional fields than this has too many combinations, so each field counts as a kind. */
const MAX_COMBINED_FIELDS = 4;

/** The log stores most enumerations as integers, and the comment above such a field lists their values. */
function commentedValues(): Map<string, number[]> {
  const text = readFileSync(join(__dirname, '../../../proto/ledger/v1/record.proto'), 'utf8');
  const found = new Map<string, number[]>();
  for (const [, message, body] of text.matchAll(/^message (\w+) \{\n([^]*?)^\}/gm)) {
    for (const [, comment, fields] of body!.matchAll(/((?:^ *\/\/.*\n)+)((?:^ *(?:optional )?uint32 .*\n)+)/gm)) {
      const sentences = comment!.replace(/\s*\/\/ /g, ' ').trim();
      const values = [...sentences.matchAll(/(?:^|[:,;.] (?:and )?)(\d+) [a-z]/g)].map(([, value]) => Number(value));
      if (values.length < 2) continue;
      for (const [, name] of fields!.matchAll(/uint32 (\w+)/g)) found.set(`${message}.${name}`, values);
    }
  }
  return found;
}

const COMMENTED_VALUES = commentedValues();

function valuesOf(message: string, name: string): number[] {
  return COMMENTED_VALUES.get(`${message}.${name}`) ?? Object.values(enumValuesOf(fieldsOf(message)[name]!.type));
}

function optionalFieldsOf(message: string): string[] {
  return Object.keys(fieldsOf(message)).filter((name) => !IDENTIFYING.test(name) && !valuesOf(message, name).length);
}

function choicesIn(message: string, name: string, value: Message): string[] {
  const number = Number(value[name] ?? 0);
  const isChosen = (choice: number): boolean => (name === 'flags' ? (number & choice) !== 0 : number === choice);
  return valuesOf(message, name)
    .filter(isChosen)
    .map((choice) => `${name}=${choice}`);
}

function allChoicesOf(message: string, name: string): string[] {
  return valuesOf(message, name).map((choice) => `${name}=${choice}`);
}

/** Returns the kinds of an element of a list, or all possible kinds if there is no element. */
function kindsOf(message: string, element?: Message): string[] {
  const optional = optionalFieldsOf(message);
  const given = element ? optional.filter((name) => element[name]) : optional;
  const choices = Object.keys(fieldsOf(message)).flatMap((name) =>
    element ? choicesIn(message, name, element) : allChoicesOf(message, name),
  );
  if (optional.length > MAX_COMBINED_FIELDS) return [...choices, ...given];
  const combinations = element
    ? [given]
    : optional.reduce<string[][]>((sets, name) => [...sets, ...sets.map((set) => [...set, name])], [[]]);
  return [...choices, ...combinations.map((names) => `{${names.join(', ')}}`)];
}

/** Lists every field of a message, every value of an enumeration, and two elements of each kind in every list. */
export function possibleFeatures(message: string, path: string): string[] {
  return Object.entries(fieldsOf(message)).flatMap(([name, { type, rule }]) => [
    `${path}.${name}`,
    ...allChoicesOf(message, name).map((choice) => `${path}.${choice}`),
    ...(rule === 'repeated' ? kindsOf(type).map((kind) => `${path}.${name} has two ${kind}`) : []),
    ...possibleFeatures(type, `${path}.${name}`),
  ]);
}

function featuresIn(message: string, path: string, value: Message): string[] {
  return Object.entries(fieldsOf(message)).flatMap(([name, { type }]) => {
    const choices = choicesIn(message, name, value).map((choice) => `${path}.${choice}`);
    if (!value[name]) return choices;
    const elements = [value[name]].flat() as Message[];
    const kinds = elements.flatMap((element) => kindsOf(type, element));
    return [
      `${path}.${name}`,
      ...choices,
      ...kinds.filter((kind, i) => kinds.indexOf(kind) < i).map((kind) => `${path}.${name} has two ${kind}`),
      ...elements.flatMap((element) => featuresIn(type, `${path}.${name}`, element)),
    ];
  });
}

/** Reads the command with the published definitions, so the names are those of `possibleFeatures`. */
export function featuresOf(command: Command): string[] {
  const record = publishedCodec.decode(encodeCommand(command));
  const name = record['command'] as string;
  return [name, ...featuresIn(fieldsOf('LogRecord')[name]!.type, name, record[name] as Message)];
}
