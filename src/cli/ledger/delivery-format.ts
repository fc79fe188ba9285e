/** The options with which a webhook or a relay chooses events instead of records. */
import { type Command } from 'commander';
import { UsageError } from '../../errors/command-errors';
import { DELIVERY_FORMATS, type DeliveryFormat, type EventTypePattern } from '../../proto/event-types';
import { collectRepeated } from './arguments';
import { oneOf } from './session';

export interface FormatFlags {
  readonly format?: DeliveryFormat;
  readonly eventType?: readonly EventTypePattern[];
}

export function addFormatOptions(command: Command): Command {
  command.option(
    '--format <format>',
    'records (the default), or events for one typed event per request',
    oneOf('--format', DELIVERY_FORMATS),
  );
  return addEventTypeOption(command).hook('preAction', () => {
    const { format, eventType } = command.opts<FormatFlags>();
    if (eventType && format !== 'events') throw new UsageError('--event-type: needs --format events');
  });
}

export function addEventTypeOption(command: Command): Command {
  return command.option(
    '--event-type <type>',
    'only events of this type, such as transfer.posted; can be repeated',
    collectRepeated,
  );
}
