import { type Command, Option } from 'commander';
import { type ConsumerStart } from '../../client';
import { readTime } from '../../text/time-text';
import { UsageError } from './terminal';
import { TIME_ZONE_OPTION, timeForClient } from './zoned-times';

/** The `--start` flag of the commands that join a named consumer. */
export function startOption(purpose = 'where a new --group begins'): Option {
  const description = `${purpose}: earliest (the default), latest, or a time such as 2024-05-31T12:00:00Z`;
  return new Option('--start <position>', description).argParser((value) => {
    const start = readStart(value);
    if (start === undefined)
      throw new UsageError(`--start: "${value}" is not a position: write earliest, latest or a time`);
    return start;
  });
}

/** Returns undefined for any other text. That includes plain numbers, which would look like offsets. */
export function readStart(value: string): ConsumerStart | undefined {
  if (value === 'earliest' || value === 'latest') return value;
  const time = /^\s*\d+\s*$/.test(value) ? undefined : readTime(value);
  return typeof time === 'number' ? { time: value } : undefined;
}

/** Adds `--time-zone` to a command, and applies it to the option `name`, whose value comes from `readStart`. */
export function addZoneOfStart(command: Command, name = 'start'): Command {
  return command.option(...TIME_ZONE_OPTION).hook('preAction', () => {
    const start = command.getOptionValue(name) as ConsumerStart | number | undefined;
    const zone = command.getOptionValue('timeZone') as string | undefined;
    if (typeof start === 'object')
      command.setOptionValue(name, { time: timeForClient(`--${name}`, String(start.time), zone) });
  });
}
