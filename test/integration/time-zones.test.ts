/** Days and local times in every interface of one node. */
import './dates/table-of-dates';
import './dates/plain-dates';
import './dates/ledger-zones';
