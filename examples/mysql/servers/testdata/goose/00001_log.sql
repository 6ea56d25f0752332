-- +goose Up
INSERT INTO log (text) VALUES ('goose;');
-- +goose StatementBegin
CREATE PROCEDURE by_goose()
BEGIN
  INSERT INTO log (text) VALUES ('in goose');
END;
-- +goose StatementEnd

-- +goose Down
DROP TABLE log;
