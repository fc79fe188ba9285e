/** The commands that copy books from a real node to another. */
import './export-suite';
import './export-controls-suite';
import './used-ids-suite';
